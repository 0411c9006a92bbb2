package io.tempo.core.ingest.kafka.client;

import com.google.common.reflect.AbstractInvocationHandler;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A proxy for a Kafka producer or admin client. When the clock is set back, it aborts the client,
 * whose pending requests fail, and the next call creates another. Thread-safe.
 */
final class SelfRecreatingClient<T> extends AbstractInvocationHandler {

    private final Supplier<T> factory;
    private final Consumer<T> abort;
    private final ClockRollbackDetector clock;
    private final Runnable onStep = this::discard;

    /** The current client; null between a clock step and the next call. */
    private volatile T client;

    private boolean closed;

    /**
     * @param abort closes a client without waiting for its requests
     */
    SelfRecreatingClient(Supplier<T> factory, Consumer<T> abort, ClockRollbackDetector clock) {
        this.factory = factory;
        this.abort = abort;
        this.clock = clock;
        this.client = factory.get();
        clock.add(onStep);
    }

    /**
     * Discards the client. It takes no lock, since a caller may hold that during a slow DNS lookup.
     */
    private void discard() {
        T stalled = client;
        if (stalled != null) {
            client = null;
            Thread.startVirtualThread(() -> abort.accept(stalled));
        }
    }

    @Override
    protected Object handleInvocation(Object proxy, Method method, Object[] arguments)
            throws Throwable {
        T target = method.getName().equals("close") ? lastClient() : client();
        return target == null ? null : call(target, method, arguments);
    }

    private T client() {
        T current = client;
        return current != null ? current : create();
    }

    private synchronized T create() {
        T current = client;
        if (current == null) {
            if (closed) {
                throw new IllegalStateException("the Kafka client is closed");
            }
            current = factory.get();
            client = current;
        }
        return current;
    }

    private synchronized T lastClient() {
        closed = true;
        clock.remove(onStep);
        return client;
    }

    /** Calls a method, and throws what it throws. */
    static Object call(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
