package io.tempo.core.testing;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

import java.util.Random;

/**
 * The seed of random tests. It is fixed, so that a commit passes or fails the same way each time;
 * {@code -Dtest.seed=N} or {@code -Dtest.seed=random} tries other cases. jqwik loads this class as
 * a service, and it seeds every property that has no seed of its own.
 */
public final class Seeds implements AroundPropertyHook {

    private static final long SEED = parse(System.getProperty("test.seed", "1"));

    /** The same for all tests of a JVM. */
    public static long ofRun() {
        return SEED;
    }

    private static long parse(String seed) {
        return seed.equals("random") ? new Random().nextInt(1, 1 << 30) : Long.parseLong(seed);
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    @Override
    public PropertyExecutionResult aroundProperty(
            PropertyLifecycleContext context, PropertyExecutor property) {
        if (context.attributes().seed().isEmpty()) {
            context.attributes().setSeed(Long.toString(SEED));
        }
        return property.execute();
    }
}
