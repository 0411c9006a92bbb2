package io.tempo.core.traceql.engine;

import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.traceql.Intrinsic;

import java.util.Map;

/**
 * A table that provides the values of computed intrinsics directly, without the data that they were
 * computed from.
 */
public interface ComputedFieldTable {

    /** For each such intrinsic that a query may read, its value in each row. */
    Map<Intrinsic, StringColumn> computed();
}
