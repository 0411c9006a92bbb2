package io.tempo.querier.facts;

/** The result of one job of a {@link JoinQuery}. Callers must not modify it. */
public sealed interface JoinResult
        permits FindSplitTraces.Result, TraceCounts, SelectSplitTraces.Result, CountCalls.Result {

    /** Returns the approximate heap size in bytes. */
    long memoryBytes();
}
