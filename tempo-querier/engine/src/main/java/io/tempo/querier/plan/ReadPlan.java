package io.tempo.querier.plan;

/** What a query reads, as the {@link ReadPlanner} has decided. Immutable. */
public sealed interface ReadPlan permits TraceQlPlan, FactPlan {

    /** Returns how much of the data is read. */
    Coverage coverage();

    /** Returns how the fragments of split traces are joined. */
    JoinStrategy join();
}
