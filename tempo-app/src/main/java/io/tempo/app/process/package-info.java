/**
 * What {@code -target} names, as a process: the shell that all targets share, and for each target a
 * composition that makes its parts and joins them. The door is {@link
 * io.tempo.app.process.TempoProcess}.
 *
 * <p>The main groups of classes, each with the one to read first:
 *
 * <ul>
 *   <li>What every target has: {@code Shell}, with {@code Listeners}, {@code Security},
 *       {@code ProcessMemory} and {@code Parts}.
 *   <li>One {@code Composition} for each target: {@code AllInOne}, and {@code QuerierProcess} and
 *       its like.
 *   <li>Wiring that targets share: {@code Intake}, {@code FrontendApi}, {@code Queriers},
 *       {@code BackendParts}, {@code GeneratorPart}.
 *   <li>Recent data of a single process or a peer: {@code RecentParts}.
 *   <li>Checks: {@code ConfigurationCheck}, {@code CollectorCheck}, {@code DiskWatch}.
 * </ul>
 */
package io.tempo.app.process;
