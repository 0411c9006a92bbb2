package io.tempo.cost;

import com.google.common.reflect.Reflection;

import io.tempo.core.parquet.RangeReader;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.VersionedObject;
import io.tempo.cost.Cost.Count;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.List;

/** Counts the requests to a store, and makes its readers look like those of a remote bucket. */
final class CountingBucket {

    private CountingBucket() {}

    /** A proxy, so that a new method of the store counts as a request. */
    static ObjectStore of(ObjectStore store) {
        return Reflection.newProxy(
                ObjectStore.class, (_, method, arguments) -> call(store, method, arguments));
    }

    private static Object call(ObjectStore store, Method method, Object[] arguments)
            throws Throwable {
        Meter.count(Count.BUCKET_REQUESTS, isRequest(method, arguments) ? 1 : 0);
        Object result;
        try {
            result = method.invoke(store, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
        if (result instanceof byte[] content) {
            Meter.count(Count.READ_BYTES, content.length);
        } else if (result instanceof VersionedObject object) {
            Meter.count(Count.READ_BYTES, object.content().length);
        }
        return result instanceof RangeReader reader ? new Reader(reader) : result;
    }

    private static boolean isRequest(Method method, Object[] arguments) {
        return switch (method.getName()) {
            case "open" -> arguments.length == 1; // asks for the size
            case "deleteAll" -> !((List<?>) arguments[0]).isEmpty();
            default -> arguments != null && method.getDeclaringClass() == ObjectStore.class;
        };
    }

    /** Its thresholds are a 16th of a real bucket's, or each small block would be one read. */
    private record Reader(RangeReader object) implements RangeReader {

        @Override
        public long size() {
            return object.size();
        }

        @Override
        public ByteBuffer read(long offset, int length) throws IOException {
            Meter.count(Count.BUCKET_REQUESTS, 1);
            Meter.count(Count.READ_BYTES, length);
            return object.read(offset, length);
        }

        @Override
        public int bytesWorthARead() {
            return 16 << 10;
        }

        @Override
        public int bytesReadWhole() {
            return 64 << 10;
        }

        @Override
        public boolean readsSideBySide() {
            return true;
        }
    }
}
