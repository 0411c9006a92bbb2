package io.tempo.querier.job;

import com.google.common.base.Suppliers;

import java.util.ServiceLoader;
import java.util.function.Supplier;

/**
 * Marks the interfaces through which another module adds its own kinds of jobs to the engine. The
 * diagnosis implements them, and lists its classes in {@code META-INF/services} under the name of
 * this interface. Implementations are stateless.
 */
public interface QueryPlugin {

    /**
     * Returns a supplier of the implementation of an interface, which is loaded on first use. The
     * supplier throws {@link IllegalStateException} if the class path has none.
     */
    static <P extends QueryPlugin> Supplier<P> lazily(Class<P> type) {
        return Suppliers.memoize(() -> load(type));
    }

    private static <P extends QueryPlugin> P load(Class<P> type) {
        return ServiceLoader.load(QueryPlugin.class, type.getClassLoader()).stream()
                .filter(provider -> type.isAssignableFrom(provider.type()))
                .map(provider -> type.cast(provider.get()))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalStateException(
                                "the class path has no implementation of " + type.getName()));
    }
}
