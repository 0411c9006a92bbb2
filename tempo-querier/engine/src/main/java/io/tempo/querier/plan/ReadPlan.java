package io.tempo.querier.plan;

/** What a query reads, as the {@link ReadPlanner} or a plugin's planner has decided. Immutable. */
public interface ReadPlan {

    /** Returns how much of the data is read. */
    Coverage coverage();

    /** Returns how the fragments of split traces are joined. */
    JoinStrategy join();
}
