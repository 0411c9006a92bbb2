package io.tempo.core.testing;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.AroundTryHook;
import net.jqwik.api.lifecycle.Lifespan;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.lifecycle.Store;
import net.jqwik.api.lifecycle.TryExecutionResult;
import net.jqwik.api.lifecycle.TryExecutor;
import net.jqwik.api.lifecycle.TryLifecycleContext;

import java.util.List;

/**
 * Limits random tests to the share of their tries that {@code -Dtest.triesPercent} gives. jqwik
 * loads this class as a service.
 *
 * <p>A property stops early but keeps its declared number of tries, because jqwik derives the size
 * of generated values from that number. A short run therefore has the first cases of the full run.
 */
public final class Tries implements AroundPropertyHook, AroundTryHook {

    private static final int PERCENT = Integer.getInteger("test.triesPercent", 100);
    private static final int JQWIK_DEFAULT_TRIES = 1_000;

    /** Returns how many of a random test's tries to run: at least one. */
    public static int of(int all) {
        return Math.ceilDiv(all * PERCENT, 100);
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    @Override
    public PropertyExecutionResult aroundProperty(
            PropertyLifecycleContext context, PropertyExecutor property) {
        int tries = of(context.attributes().tries().orElse(JQWIK_DEFAULT_TRIES));
        Store.create(Tries.class, Lifespan.PROPERTY, () -> tries);
        return property.execute();
    }

    @Override
    public TryExecutionResult aroundTry(
            TryLifecycleContext context, TryExecutor attempt, List<Object> parameters) {
        TryExecutionResult result = attempt.execute(parameters);
        if (PERCENT >= 100 || !result.isSatisfied()) {
            return result;
        }
        Store<Integer> remaining = Store.get(Tries.class);
        remaining.update(tries -> tries - 1);
        return TryExecutionResult.satisfied(remaining.get() <= 0);
    }
}
