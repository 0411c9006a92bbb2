/**
 * Prometheus' remote write: sends series to receivers that may be slow or unavailable.
 *
 * <pre>
 * SampleSink ▶ BatchWriter ▶ WriteRequest ▶ QueueSender ▶ DiskQueue ▶ WriteEndpoint
 * </pre>
 *
 * <p>There is a {@code QueueSender} with a queue of its own for each tenant and receiver.
 * Everything goes through the queue, so an unavailable receiver costs no memory, and a killed
 * process loses nothing that {@code QueueSender} has accepted. A request that was in flight when
 * the process ended is sent again as it was; receivers accept identical samples twice.
 *
 * <p>A queue is a folder {@code <storage.path>/remote-write/<tenant>/<position of the receiver>}
 * with files {@code <number>.queue}. Files are deleted when all their requests are sent. All
 * numbers are big-endian:
 *
 * <pre>
 * file    "TEMPORW1", records
 * record  CRC32C of the 29 bytes that follow (u32), {@link
 *         io.tempo.metricsgen.remotewrite.RequestFormat} (u8), time of the samples (i64, unix ms),
 *         number of floats, of native histograms and of exemplars (u32 each), length of the body
 *         (u32), CRC32C of the body (u32), 1 if the request is done (u8), body
 * body    the protobuf message as it is sent: a Snappy block
 * </pre>
 */
package io.tempo.metricsgen.remotewrite;
