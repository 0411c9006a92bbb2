/**
 * The span log on Kafka: what its records hold, and the sink that distributors write them through.
 * Spans come in and go out as {@link io.tempo.core.otlp.SpanBatch}; no span becomes an object here.
 *
 * <p>The main groups of classes, each with the one to read first:
 *
 * <ul>
 *   <li>Records: {@code SpanLogRecord}, with {@code SpanLogEncoder} and {@code SpanLogDecoder}.
 *   <li>Writing: {@code KafkaSpanSink}, with {@code KafkaConnection}, {@code SpanRecordBuilder} and
 *       {@code TracePartitioner}.
 *   <li>Reading: {@code SpanLogReader}, with {@code SpanLogThread}, {@code PartitionAssignment} and
 *       {@code DamagedBatches}.
 *   <li>Positions in a log that may have lost records: {@code LogPositionCheck}.
 *   <li>Sections, which become blocks: {@code Section}, with {@code SectionCutter}, {@code
 *       SectionCommit} and {@code PartitionCheckpoint}.
 *   <li>Partition ownership: {@code PartitionOwners}, with {@code ConsumerGroups} and {@code
 *       LiveStoreMember}.
 *   <li>The topic and its state: {@code SpanLogAdmin}, with {@code SpanLogTopic} and {@code
 *       SpanLogSurvey}.
 * </ul>
 */
package io.tempo.core.ingest.kafka;
