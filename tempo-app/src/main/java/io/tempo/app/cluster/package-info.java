/**
 * The status of a whole deployment. {@link StatusReportBuilder} turns a process's metrics into
 * reports, {@link StatusReportSender} and {@link StatusReportService} carry them to {@link
 * ReceivedStatusReports}, {@link ProblemDetector} and {@link ScalingHints} evaluate them, and
 * {@link ClusterPage} is the result. Nothing else may depend on a report.
 */
package io.tempo.app.cluster;
