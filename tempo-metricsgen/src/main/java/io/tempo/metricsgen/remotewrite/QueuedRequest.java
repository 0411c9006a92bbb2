package io.tempo.metricsgen.remotewrite;

/**
 * The location and header of a queued request.
 *
 * @param segment number of the file
 * @param offset where its record begins there
 * @param timeMillis of its samples, since the epoch
 * @param bodyCrc CRC32C of the body
 */
record QueuedRequest(
        long segment,
        long offset,
        RequestFormat format,
        long timeMillis,
        SampleCounts counts,
        int bodyLength,
        int bodyCrc) {}
