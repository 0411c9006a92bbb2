package io.tempo.core.parquet.schema;

/**
 * How values of a leaf lie on disk: the types of Parquet that trace blocks use. FLOAT, INT96 and
 * FIXED_LEN_BYTE_ARRAY cannot be read; see {@link io.tempo.core.parquet.ParquetFile#skippedFields}.
 */
public enum PhysicalType {
    BOOLEAN,
    INT32,
    INT64,
    DOUBLE,
    BYTE_ARRAY
}
