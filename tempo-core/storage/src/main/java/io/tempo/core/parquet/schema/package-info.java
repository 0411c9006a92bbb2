/**
 * The schema of a Parquet file: its tree of groups, and the leaf columns with their types and
 * levels.
 */
package io.tempo.core.parquet.schema;
