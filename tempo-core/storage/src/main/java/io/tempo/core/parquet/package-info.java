/**
 * The Parquet file layer: footer, pages, dictionaries, column and offset indexes, read by ranges
 * and written column by column. It knows Parquet's format and nothing of traces.
 *
 * <p>Thrift structures come from parquet-java's {@code parquet-format-structures}; encoders and
 * decoders are this package's own, over whole primitive arrays.
 *
 * <p>The main groups of classes, each with the one to read first:
 *
 * <ul>
 *   <li>Reading: {@code ParquetFile}, with {@code Footer}, {@code Fetcher}, {@code ChunkDecoder}
 *       and {@code ColumnCache}.
 *   <li>Writing: {@code ParquetWriter}, with {@code ChunkWriter}, {@code PageWriter} and
 *       {@code ValueEncoder}.
 *   <li>The content of a column, in both directions: {@code LeafData}.
 *   <li>Encodings and compression: {@code BitPacking}, {@code RleEncoder}, {@code DeltaEncoder},
 *       {@code Compressor}, and their decoders.
 *   <li>Merging files: {@code RowMerger}, with {@code RowSource}, {@code RowOrder} and
 *       {@code RowGroupCopier}.
 * </ul>
 */
package io.tempo.core.parquet;
