package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.admin.OffsetSpec;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;

/** Makes results of Kafka's admin client whose constructors only that client can call. */
final class AdminResults {

    private AdminResults() {}

    /** Makes one by its only constructor with so many parameters. */
    static <T> T make(Class<T> type, Object... arguments) {
        try {
            for (Constructor<?> constructor : type.getDeclaredConstructors()) {
                if (constructor.getParameterCount() == arguments.length) {
                    constructor.setAccessible(true);
                    return type.cast(constructor.newInstance(arguments));
                }
            }
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("kafka-clients has another " + type, e);
        }
        throw new AssertionError("kafka-clients has another " + type);
    }

    /** The time that is looked for. */
    static long timestamp(OffsetSpec.TimestampSpec wanted) {
        try {
            Field field = OffsetSpec.TimestampSpec.class.getDeclaredField("timestamp");
            field.setAccessible(true);
            return field.getLong(wanted);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("kafka-clients has another " + wanted.getClass(), e);
        }
    }
}
