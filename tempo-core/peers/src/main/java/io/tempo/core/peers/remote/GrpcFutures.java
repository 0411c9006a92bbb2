package io.tempo.core.peers.remote;

import com.google.common.util.concurrent.ListenableFuture;
import com.linecorp.armeria.client.UnprocessedRequestException;

import io.grpc.Status;
import io.netty.channel.ConnectTimeoutException;

import java.net.ConnectException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;

/** Adapts the futures of gRPC calls, and classifies their failures. */
final class GrpcFutures {
    private GrpcFutures() {}

    /** Adapts a call's future. Completing the result in any other way cancels the call. */
    @SuppressWarnings("FutureReturnValueIgnored") // Cancelling does not fail.
    static <T> CompletableFuture<T> completable(ListenableFuture<T> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        call.addListener(
                () -> {
                    switch (call.state()) {
                        case SUCCESS -> result.complete(call.resultNow());
                        case FAILED -> result.completeExceptionally(call.exceptionNow());
                        case CANCELLED, RUNNING -> result.cancel(false);
                    }
                },
                Runnable::run);
        result.whenComplete((_, _) -> call.cancel(true));
        return result;
    }

    static boolean isTimeout(Throwable failure) {
        return causedBy(failure, TimeoutException.class)
                || Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED;
    }

    /** Whether no process listens at the address. */
    static boolean wasRefused(Throwable failure) {
        return causedBy(failure, ConnectException.class)
                && !causedBy(failure, ConnectTimeoutException.class);
    }

    /** Whether a call certainly has not reached the service. */
    static boolean wasNotServed(Throwable failure) {
        return switch (Status.fromThrowable(failure).getCode()) {
            case UNAUTHENTICATED, PERMISSION_DENIED, UNIMPLEMENTED, RESOURCE_EXHAUSTED -> true;
            default -> causedBy(failure, UnprocessedRequestException.class);
        };
    }

    private static boolean causedBy(Throwable failure, Class<? extends Throwable> type) {
        return failure != null && (type.isInstance(failure) || causedBy(failure.getCause(), type));
    }
}
