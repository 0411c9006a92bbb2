package io.tempo.querier.diagnosis;

import com.google.common.collect.ImmutableMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Multisets;

import java.util.List;
import java.util.function.Predicate;

/**
 * Draws what a uniform sample has too little of: failed requests, and all requests of rare root
 * operations that fail more than before.
 */
final class RareRequests {

    /** Small, because the rarer requests are, the more data a sample of them reads. */
    private static final int SAMPLE_SIZE = 100;

    /** A root operation is rare if a uniform sample has fewer of its traces. */
    private static final int COMMON_TRACES = 30;

    private static final int MAX_ROOTS = 3;

    /** The factor by which the failures of a rare root must have grown. */
    private static final double MIN_GROWTH = 3;

    private RareRequests() {}

    static void add(Sides sides, Sides.Samples uniform, Traffic now, Traffic before)
            throws InterruptedException {
        Multiset<Operation> drawn =
                Multisets.intersection(roots(uniform.current()), roots(uniform.baseline()));
        Predicate<Operation> isCommon = root -> drawn.count(root) >= COMMON_TRACES;
        Sides.Samples failed =
                sides.spans(WeightedTrace.FAILED, "")
                        .drawPart(SAMPLE_SIZE, uniform, WeightedTrace::hasUnhandledError);
        // Of a rare root, these alone would suggest that it always fails.
        now.addFailed(failed.current(), one -> isCommon.test(one.root()));
        before.addFailed(failed.baseline(), one -> isCommon.test(one.root()));

        Multiset<Operation> failures = Multisets.copyHighestCountFirst(roots(failed.current()));
        List<Operation> roots =
                failures.elementSet().stream()
                        .filter(
                                root ->
                                        !isCommon.test(root)
                                                && failures.count(root) >= RankTest.MIN_EVENTS)
                        .filter(
                                root ->
                                        share(root, failed.current(), now)
                                                >= MIN_GROWTH
                                                        * share(root, failed.baseline(), before))
                        .limit(MAX_ROOTS)
                        .toList();
        if (!roots.isEmpty()) {
            Predicate<WeightedTrace> isRare = one -> roots.contains(one.root());
            Sides.Samples rare =
                    sides.spans(WeightedTrace.withRoots(roots), "")
                            .drawPart(SAMPLE_SIZE, uniform, isRare);
            now.replace(rare.current(), isRare);
            before.replace(rare.baseline(), isRare);
        }
    }

    private static Multiset<Operation> roots(Sample sample) {
        return WeightedTrace.in(sample).stream()
                .map(WeightedTrace::root)
                .collect(ImmutableMultiset.toImmutableMultiset());
    }

    private static double share(Operation root, Sample part, Traffic all) {
        return WeightedTrace.in(part).stream()
                        .filter(one -> one.root().equals(root))
                        .mapToDouble(WeightedTrace::weight)
                        .sum()
                / Math.max(1, all.requests());
    }
}
