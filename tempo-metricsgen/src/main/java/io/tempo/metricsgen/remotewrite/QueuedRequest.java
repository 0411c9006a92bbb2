package io.tempo.metricsgen.remotewrite;

/**
 * The location and header of a queued request.
 *
 * @param segment number of the file
 * @param offset the offset of its record in that file
 * @param timeMillis the timestamp of its samples, in Unix milliseconds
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
