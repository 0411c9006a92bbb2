package io.tempo.metricsgen.remotewrite;

/**
 * The number of samples and exemplars in one or more requests.
 *
 * @param samples floats
 * @param histograms native ones
 */
record SampleCounts(int samples, int histograms, int exemplars) {

    static final SampleCounts NONE = new SampleCounts(0, 0, 0);

    SampleCounts plus(SampleCounts more) {
        return new SampleCounts(
                samples + more.samples, histograms + more.histograms, exemplars + more.exemplars);
    }

    SampleCounts minus(SampleCounts less) {
        return new SampleCounts(
                samples - less.samples, histograms - less.histograms, exemplars - less.exemplars);
    }

    /** Samples of either kind. */
    int all() {
        return samples + histograms;
    }
}
