/**
 * The status of a whole deployment. {@link SelfCheck} turns a process's metrics into reports,
 * {@link ReportSender} and {@link ReportService} carry them to {@link ReceivedReports}, {@link
 * Problems} and {@link ScalingHints} evaluate them, and {@link ClusterPage} is the result. Nothing
 * else may depend on a report.
 */
package io.tempo.app.cluster;
