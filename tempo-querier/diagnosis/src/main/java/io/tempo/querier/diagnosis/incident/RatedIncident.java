package io.tempo.querier.diagnosis.incident;

import io.tempo.querier.diagnosis.incident.series.StepGrid;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * An incident with its severity. A fault that recurs is listed once for each occurrence, but its
 * occurrences are rated together, and share one alert.
 *
 * @param first the occurrence at which the fault reached this severity; the incident itself unless
 *     the fault recurs
 * @param occurrences how often the fault has occurred from {@code first} up to this incident
 * @param rivals the other incidents that may claim the same errors; see {@link ErrorAssignment}
 */
record RatedIncident(
        DetectedIncident detected,
        SeverityRules.Rating rating,
        DetectedIncident first,
        int occurrences,
        List<DetectedIncident> rivals) {

    /** Provides the series of the day before some incidents. */
    @FunctionalInterface
    interface Histories {
        SeverityRules.History before(List<DetectedIncident> incidents);
    }

    /** Rates the incidents that are wanted. The others may be their earlier occurrences. */
    static List<RatedIncident> of(
            List<DetectedIncident> all, Predicate<DetectedIncident> wanted, Histories histories)
            throws InterruptedException {
        List<List<DetectedIncident>> episodes = episodesOf(all);
        episodes.removeIf(episode -> episode.stream().noneMatch(wanted));
        SeverityRules.History history =
                histories.before(episodes.stream().flatMap(List::stream).toList());
        List<RatedIncident> found = new ArrayList<>();
        List<DetectedIncident> listed = new ArrayList<>(all);
        for (List<DetectedIncident> episode : episodes) {
            List<RatedIncident> rated = new ArrayList<>();
            for (DetectedIncident one : episode) {
                SeverityRules.History own = () -> history.series().like(one.series());
                RatedIncident next = rate(one, rated, own);
                if (rated.stream().noneMatch(earlier -> earlier.includes(next))
                        && !next.isIdleTime(own)) {
                    rated.add(next);
                } else {
                    listed.remove(one);
                }
            }
            rated.stream().filter(one -> wanted.test(one.detected)).forEach(found::add);
        }
        return found.stream().map(one -> one.withRivalsAmong(listed)).toList();
    }

    private RatedIncident withRivalsAmong(List<DetectedIncident> others) {
        List<DetectedIncident> competing = others.stream().filter(detected::competesWith).toList();
        return new RatedIncident(detected, rating, first, occurrences, competing);
    }

    /** Groups the occurrences of each fault that follow each other closely, in order of time. */
    private static List<List<DetectedIncident>> episodesOf(List<DetectedIncident> all) {
        List<List<DetectedIncident>> episodes = new ArrayList<>();
        for (DetectedIncident next :
                all.stream().sorted(Comparator.comparingLong(DetectedIncident::start)).toList()) {
            episodes.stream()
                    .filter(episode -> episode.stream().anyMatch(next::repeats))
                    .findFirst()
                    .ifPresentOrElse(
                            episode -> episode.add(next),
                            () -> episodes.add(new ArrayList<>(List.of(next))));
        }
        return episodes;
    }

    private static RatedIncident rate(
            DetectedIncident whole, List<RatedIncident> earlier, SeverityRules.History history)
            throws InterruptedException {
        // Each phase is rated as if it were alone, so that merging delays no alert.
        Map<DetectedIncident, SeverityRules.Rating> ratings = new LinkedHashMap<>();
        for (DetectedIncident phase : whole.phases()) {
            List<DetectedIncident> recent =
                    Stream.concat(earlier.stream().map(RatedIncident::detected), Stream.of(whole))
                            .flatMap(other -> other.phases().stream())
                            .filter(other -> other.end() <= phase.start() && phase.repeats(other))
                            .sorted(Comparator.comparingLong(DetectedIncident::start))
                            .toList();
            ratings.put(phase, SeverityRules.rate(phase, recent, history));
        }
        DetectedIncident worst =
                Collections.max(
                        ratings.keySet(),
                        Comparator.comparing(phase -> ratings.get(phase).severity()));
        DetectedIncident one =
                whole.withPhases(Stream.concat(Stream.of(worst), whole.phases().stream()));
        SeverityRules.Rating own = ratings.get(worst);
        return earlier.stream()
                .filter(other -> one.repeats(other.detected) && !other.hasLastedADay())
                .filter(other -> other.severity().isAtLeast(own.severity()))
                .max(
                        Comparator.comparing(RatedIncident::severity)
                                .thenComparingInt(RatedIncident::occurrences))
                .map(last ->
                        new RatedIncident(
                                one,
                                last.rating,
                                last.first,
                                last.occurrences + (one.start() < last.detected.end() ? 0 : 1),
                                List.of()))
                .orElse(new RatedIncident(one, own, one, 1, List.of()));
    }

    Severity severity() {
        return rating.severity();
    }

    /** Returns whether the fault, with its earlier occurrences, has become the baseline. */
    boolean hasLastedADay() {
        return detected.end() - first.start() >= StepGrid.DAY_SECONDS;
    }

    /**
     * Returns whether a later incident only repeats this one within its time. It is listed by
     * itself if it is a much later worsening that makes the fault severe.
     */
    private boolean includes(RatedIncident later) {
        return detected.contains(later.detected)
                && severity().isAtLeast(later.severity())
                && (rating.second() <= later.detected.start()
                        || Fault.isOneLevel(
                                detected.fault().worst(), later.detected.fault().worst()));
    }

    /** Returns whether this is a harmless silence that lasts for hours, or recurs each day. */
    private boolean isIdleTime(SeverityRules.History history) throws InterruptedException {
        return severity() == Severity.MINOR
                && detected.fault().worst() instanceof SilenceAnomaly silence
                && !silence.hasProducers()
                && (silence.period().seconds() > SeverityRules.IDLE_SECONDS
                        || SilenceDetector.stoppedADayBefore(silence, history.series()));
    }
}
