/**
 * A block: its schema versions, {@code meta.json}, bloom filter, index, writer, reader and columnar
 * tables. Spans come in as {@link io.tempo.core.columns.SpanColumns} and go out as those or as
 * {@link io.tempo.core.columns.TraceTable}; objects come and go as bytes and ranges, wherever they
 * are stored.
 *
 * <p>The main groups of classes, each with the one to read first:
 *
 * <ul>
 *   <li>Layout: {@code BlockSchema}, with {@code BlockVersion} and {@code DedicatedColumns}.
 *   <li>The small objects of a block: {@code BlockMeta}, {@code BlockIndex}, {@code BloomFilter}.
 *   <li>Writing: {@code BlockWriter}, with {@code SortedTraces}, {@code RowGroupWriter} and
 *       {@code AttributeRoutes}.
 *   <li>Reading whole spans: {@code BlockReader}, with {@code TraceLocator} and
 *       {@code SpanAssembler}.
 *   <li>Reading columns for queries: {@code BlockTraceTable}, with {@code RowRange},
 *       {@code TableAttributes} and {@code StoredSpanTrees}.
 * </ul>
 */
package io.tempo.core.block;
