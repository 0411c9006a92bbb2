package io.tempo.app.cluster;

import java.util.List;

/**
 * One problem on the cluster status page, with its cause and effect. The texts are whole sentences.
 *
 * @param kind a stable name for programs
 * @param components the targets at fault, or {@code kafka} or {@code storage}
 * @param effect what users notice
 */
record ClusterProblem(
        String kind, List<String> components, String cause, String effect, String nextStep) {

    /** Formats a duration for the text of a problem. */
    static String time(long seconds) {
        if (seconds < 120) {
            return seconds + " s";
        }
        return seconds < 7200 ? seconds / 60 + " min" : seconds / 3600 + " h";
    }
}
