package io.tempo.core.server;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.stream.SubscriptionOption;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.tempo.core.memory.MemoryAccount;

import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;

/**
 * The bytes of a request's body, counted against a budget until {@link #close}.
 *
 * <p>A promised length is allocated at once only while the budget is nearly unused, so clients that
 * promise much and send little cannot exhaust it. Otherwise a body holds at most twice what has
 * arrived.
 */
public final class RequestBody implements AutoCloseable {

    private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

    /** Declared lengths are trusted, and reserved at once, until 1/n of the budget is taken. */
    private static final int BELIEVED_ONE_IN = 8;

    private final MemoryAccount budget;
    private byte[] bytes;
    private int length;
    private long acquired;

    private RequestBody(MemoryAccount budget) {
        this.budget = budget;
        this.bytes = new byte[0];
    }

    /** The body; its first {@link #length} bytes. */
    public byte[] bytes() {
        return bytes;
    }

    public int length() {
        return length;
    }

    /**
     * Replaces the content, for a body that was decoded into another array of {@code newLength}
     * bytes.
     */
    void replace(byte[] newBytes, int newLength) {
        bytes = newBytes;
        length = newLength;
        long freed = Math.max(0, acquired - newBytes.length);
        budget.release(freed);
        acquired -= freed;
    }

    /**
     * Counts an array of {@code size} bytes that will {@link #replace} the content. If both do not
     * fit into the budget together, only the larger one counts while the body is decoded. It then
     * holds over half of the budget, so there is one such body at a time.
     *
     * @throws RequestException as {@link #acquire}
     */
    void acquireReplacement(long size) throws RequestException {
        long both = bytes.length + size;
        acquire(Math.max(0, (both <= budget.limit() ? both : size) - acquired));
    }

    /** The largest array that {@link #acquireReplacement} can count. */
    long largestReplacement() {
        return budget.limit();
    }

    /**
     * Counts {@code more} bytes against the budget.
     *
     * @throws RequestException RESOURCE_EXHAUSTED, retryable, if the budget is used up; {@link
     *     RequestException#neverFits} if it is too small for this body alone
     */
    public void acquire(long more) throws RequestException {
        checkRoom(more);
        if (!budget.tryAcquire(more)) {
            throw new RequestException(
                    Status.Code.RESOURCE_EXHAUSTED,
                    "the memory for request bodies is exhausted ("
                            + budget.limit()
                            + " bytes): try again",
                    RETRY_AFTER);
        }
        acquired += more;
    }

    /** The bytes that this body could still acquire if it were the only one. */
    private long room() {
        return budget.limit() - acquired;
    }

    /** Throws {@link RequestException#neverFits} if {@code more} bytes exceed the {@link #room}. */
    private void checkRoom(long more) throws RequestException {
        if (more > room()) {
            throw RequestException.neverFits(
                    "the request body needs %d bytes of memory, more than the limit of %d for all request bodies: send smaller batches, or give the server more heap"
                            .formatted(acquired + more, budget.limit()));
        }
    }

    /** Whether there is so much room that {@code more} bytes may be held before they are seen. */
    boolean canBelieve(long more) {
        return budget.used() + more <= budget.limit() / BELIEVED_ONE_IN;
    }

    /** Releases the body's memory. */
    @Override
    public void close() {
        budget.release(acquired);
        acquired = 0;
        bytes = new byte[0];
        length = 0;
    }

    /**
     * Collects a request's body. The future fails with {@link RequestException} if the body is
     * longer than {@code maxLength} or the budget is used up, and with the connection's own error
     * if the client leaves before its end.
     */
    public static CompletableFuture<RequestBody> collect(
            ServiceRequestContext ctx, HttpRequest request, MemoryAccount budget, int maxLength) {
        return collect(
                ctx,
                request,
                budget,
                maxLength,
                first -> -1,
                length -> tooLarge(length, maxLength));
    }

    private static RequestException tooLarge(long length, int maxLength) {
        return RequestException.tooLarge(
                "the request body is larger than the limit (%d vs. %d bytes)"
                        .formatted(length, maxLength));
    }

    /**
     * Collects a body that is prefixed with its length.
     *
     * @param framedLength gives the body's length from its first piece; -1 if that does not tell
     * @param tooLarge gives the refusal of a length
     */
    static CompletableFuture<RequestBody> collect(
            ServiceRequestContext ctx,
            HttpRequest request,
            MemoryAccount budget,
            int maxLength,
            ToLongFunction<ByteBuf> framedLength,
            LongFunction<RequestException> tooLarge) {
        Collector collector =
                new Collector(
                        new RequestBody(budget),
                        maxLength,
                        request.headers().contentLength(),
                        framedLength,
                        tooLarge);
        request.subscribe(
                collector,
                ctx.eventLoop(),
                SubscriptionOption.NOTIFY_CANCELLATION,
                SubscriptionOption.WITH_POOLED_OBJECTS);
        return collector.result;
    }

    private static final class Collector implements Subscriber<HttpObject> {

        private final CompletableFuture<RequestBody> result = new CompletableFuture<>();
        private final RequestBody body;
        private final int maxLength;
        private final ToLongFunction<ByteBuf> framedLength;
        private final LongFunction<RequestException> tooLarge;
        private long promised;

        Collector(
                RequestBody body,
                int maxLength,
                long promised,
                ToLongFunction<ByteBuf> framedLength,
                LongFunction<RequestException> tooLarge) {
            this.framedLength = framedLength;
            this.tooLarge = tooLarge;
            this.body = body;
            this.maxLength = maxLength;
            this.promised = promised;
        }

        @Override
        public void onSubscribe(Subscription s) {
            try {
                checkPromised();
            } catch (RequestException e) {
                fail(e);
            }
            s.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(HttpObject object) {
            if (!(object instanceof HttpData data)) {
                return;
            }
            try (data) {
                if (!result.isDone()) {
                    append(data.byteBuf(), data.length());
                }
            } catch (RequestException e) {
                fail(e);
            }
        }

        private void append(ByteBuf chunk, int chunkLength) throws RequestException {
            long needed = (long) body.length + chunkLength;
            if (needed > maxLength) {
                throw tooLarge.apply(needed);
            }
            if (promised < 0 && body.length == 0) {
                promised = framedLength.applyAsLong(chunk);
                checkPromised();
            }
            if (needed > body.bytes.length) {
                long most = Math.min(maxLength, body.bytes.length + body.room());
                int grown = (int) Math.max(needed, Math.min(most, body.length * 3L / 2));
                if (promised >= needed && (promised <= 2 * needed || body.canBelieve(promised))) {
                    grown = (int) promised;
                }
                body.acquire(grown - body.bytes.length);
                body.bytes = Arrays.copyOf(body.bytes, grown);
            }
            chunk.getBytes(chunk.readerIndex(), body.bytes, body.length, chunkLength);
            body.length += chunkLength;
        }

        /** Refuses a body that can never pass, before it takes memory from others. */
        private void checkPromised() throws RequestException {
            if (promised > maxLength) {
                throw tooLarge.apply(promised);
            }
            body.checkRoom(promised);
        }

        /**
         * Fails the request, and discards the rest of its body. Cancelling instead would reset the
         * stream before the response is sent.
         */
        private void fail(Throwable cause) {
            body.close();
            result.completeExceptionally(cause);
        }

        @Override
        public void onError(Throwable cause) {
            if (!result.isDone()) {
                body.close();
                result.completeExceptionally(cause);
            }
        }

        @Override
        public void onComplete() {
            if (!result.complete(body)) {
                body.close();
            }
        }
    }
}
