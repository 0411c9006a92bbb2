package io.tempo.querier.facts.plan;

/** Budgets for which the little data of a test is large. */
public final class TestBudgets {

    private TestBudgets() {}

    /** Scales the sizes of samples with {@code maxTraces}. */
    public static ReadBudget of(long maxTraces, int testedSplitTraces, int unsureTraces) {
        return of(maxTraces, testedSplitTraces, unsureTraces, ReadBudget.DEFAULT.tracesPerJoin());
    }

    /** As the other {@code of}, with another size of joins in queriers. */
    public static ReadBudget of(
            long maxTraces, int testedSplitTraces, int unsureTraces, long tracesPerJoin) {
        return new ReadBudget(
                maxTraces,
                maxTraces / 10.0,
                maxTraces / 80.0,
                maxTraces / 1000.0,
                testedSplitTraces,
                unsureTraces,
                tracesPerJoin);
    }
}
