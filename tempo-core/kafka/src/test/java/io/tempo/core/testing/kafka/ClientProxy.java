package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.KafkaException;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ConcurrentModificationException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Adapts a class with some methods of a Kafka client to that client's interface. Other methods
 * throw an {@link UnsupportedOperationException} that names them.
 */
final class ClientProxy implements InvocationHandler {

    private static final String CLOSE = "close";
    private static final String WAKEUP = "wakeup";

    private final Class<?> type;
    private final SimulatedClient client;
    private final SimulatedKafka kafka;
    private final AtomicReference<Thread> user = new AtomicReference<>();
    private volatile boolean killed;
    private volatile boolean closed;

    private ClientProxy(Class<?> type, SimulatedClient client, SimulatedKafka kafka) {
        this.type = type;
        this.client = client;
        this.kafka = kafka;
    }

    static <T> T of(Class<T> type, SimulatedClient client, SimulatedKafka kafka) {
        ClientProxy handler = new ClientProxy(type, client, kafka);
        kafka.opened(handler);
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    boolean isCalled(String name) {
        return client.isCalled(name);
    }

    void kill() {
        killed = true;
        client.kill();
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // a client equals itself
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getDeclaringClass() == Object.class) {
            return switch (method.getName()) {
                case "equals" -> proxy == arguments[0];
                case "hashCode" -> System.identityHashCode(proxy);
                default -> "simulated %s %s".formatted(type.getSimpleName(), client.clientId());
            };
        }
        Method served = served(method);
        if (served == null && method.isDefault()) {
            return InvocationHandler.invokeDefault(proxy, method, arguments);
        }
        if (served == null) {
            throw new UnsupportedOperationException(
                    "the simulated Kafka has no %s.%s"
                            .formatted(type.getSimpleName(), method.toGenericString()));
        }
        if ((closed || killed) && method.getName().equals(CLOSE)) {
            return null;
        }
        boolean entered = enter(method);
        try {
            kafka.beforeCall(client.clientId(), method.getName());
            requireAlive(method.getName());
            return served.invoke(client, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        } finally {
            if (entered) {
                user.set(null);
            }
            if (method.getName().equals(CLOSE)) {
                closed = true;
                kafka.closed(this);
            }
            kafka.settle();
        }
    }

    private Method served(Method method) {
        try {
            return client.getClass().getMethod(method.getName(), method.getParameterTypes());
        } catch (NoSuchMethodException e) {
            return null;
        }
    }

    /** Only one thread may use a consumer at a time, but all may wake it up. */
    private boolean enter(Method method) {
        Thread now = Thread.currentThread();
        if (type != Consumer.class || method.getName().equals(WAKEUP) || user.get() == now) {
            return false;
        }
        if (!user.compareAndSet(null, now)) {
            throw new ConcurrentModificationException(
                    "KafkaConsumer is not safe for multi-threaded access: %s calls %s, and so does %s"
                            .formatted(now, method.getName(), user.get()));
        }
        return true;
    }

    private void requireAlive(String method) {
        if (killed) {
            throw new KafkaException("the process of " + client.clientId() + " was killed");
        }
        if (closed && !method.equals(WAKEUP)) {
            throw new IllegalStateException("This client has already been closed.");
        }
    }
}
