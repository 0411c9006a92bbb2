/**
 * What {@code -target} names, as a process: the shell that all targets share, and for each target a
 * composition that makes its parts and joins them. The door is {@link
 * io.tempo.app.process.TempoProcess}.
 *
 * <p>The main groups of classes, each with the one to read first:
 *
 * <ul>
 *   <li>What every target has: {@code Shell}, with {@code Listeners}, {@code AuthModule},
 *       {@code ProcessMemory} and {@code Parts}.
 *   <li>One {@code Composition} for each target: {@code AllInOne}, and {@code QuerierProcess} and
 *       its like.
 *   <li>Wiring that targets share: {@code Intake}, {@code FrontendApi}, {@code QuerierFactory},
 *       {@code BackendModule}, {@code MetricsGeneratorModule}.
 *   <li>Recent data of a single process or a peer: {@code RecentDataModule}.
 *   <li>Checks: {@code ConfigurationCheck}, {@code GarbageCollectorCheck}, {@code DiskUsageMonitor}.
 * </ul>
 */
package io.tempo.app.process;
