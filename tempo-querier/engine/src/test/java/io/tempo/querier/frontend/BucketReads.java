package io.tempo.querier.frontend;

import io.tempo.core.parquet.RangeReader;
import io.tempo.core.storage.ObjectStore;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/** Makes a store be read as a bucket is, and notes the key of each read. Thread-safe. */
public final class BucketReads {
    private final Queue<String> keys = new ConcurrentLinkedQueue<>();
    private volatile Consumer<String> before = key -> {};

    ObjectStore over(ObjectStore store) {
        return (ObjectStore)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {ObjectStore.class},
                        (_, method, arguments) -> {
                            if (method.getName().equals("get")) {
                                note((String) arguments[0]);
                            }
                            try {
                                Object result = method.invoke(store, arguments);
                                return result instanceof RangeReader reader
                                        ? new Reader((String) arguments[0], reader)
                                        : result;
                            } catch (InvocationTargetException e) {
                                throw e.getCause();
                            }
                        });
    }

    /** From now on, this is told the key before each read, and may block. */
    void beforeEach(Consumer<String> action) {
        before = action;
    }

    /** The keys that were read since the last call. */
    public List<String> take() {
        List<String> taken = List.copyOf(keys);
        keys.clear();
        return taken;
    }

    private void note(String key) {
        keys.add(key);
        before.accept(key);
    }

    private final class Reader implements RangeReader {
        private final String key;
        private final RangeReader reader;

        Reader(String key, RangeReader reader) {
            this.key = key;
            this.reader = reader;
        }

        @Override
        public long size() {
            return reader.size();
        }

        @Override
        public ByteBuffer read(long offset, int length) throws IOException {
            note(key);
            return reader.read(offset, length);
        }

        @Override
        public boolean readsSideBySide() {
            return true;
        }
    }
}
