package io.tempo.querier.plan;

/**
 * The plan of which data a query reads, from the {@link ReadPlanner} or a plugin's planner.
 * Immutable.
 */
public interface ReadPlan {

    /** Returns how much of the data is read. */
    Coverage coverage();

    /** Returns how the fragments of split traces are joined. */
    JoinStrategy join();
}
