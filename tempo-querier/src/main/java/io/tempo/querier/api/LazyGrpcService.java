package io.tempo.querier.api;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.grpc.GrpcService;

import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.tempo.core.server.Access;

import java.util.concurrent.CompletableFuture;

/**
 * A gRPC service that Armeria's part of it is made for when the first call comes: that takes as
 * long as a tenth of all that a process does to start, and many are never called this way.
 */
final class LazyGrpcService implements HttpService {

    private final ServerServiceDefinition methods;
    private final String path;
    private ServiceConfig config;
    private volatile GrpcService made;

    private LazyGrpcService(ServerServiceDefinition methods, String path) {
        this.methods = methods;
        this.path = path;
    }

    /**
     * Adds a service's methods to a server.
     *
     * @param prefix what their paths begin with; "" where gRPC clients expect them
     */
    static void register(ServerBuilder server, BindableService service, String prefix) {
        ServerServiceDefinition methods = service.bindService();
        String path = prefix + "/" + methods.getServiceDescriptor().getName();
        LazyGrpcService lazy = new LazyGrpcService(methods, path);
        for (MethodDescriptor<?, ?> method : methods.getServiceDescriptor().getMethods()) {
            server.service(path + "/" + method.getBareMethodName(), Access.READ.apply(lazy));
        }
    }

    @Override
    public void serviceAdded(ServiceConfig added) {
        config = added;
    }

    @Override
    public HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) throws Exception {
        GrpcService service = made;
        if (service != null) {
            return service.serve(ctx, request);
        }
        return HttpResponse.of(
                CompletableFuture.supplyAsync(this::make, ctx.blockingTaskExecutor())
                        .thenApplyAsync(now -> serve(now, ctx, request), ctx.eventLoop()));
    }

    private static HttpResponse serve(
            GrpcService service, ServiceRequestContext ctx, HttpRequest request) {
        try {
            return service.serve(ctx, request);
        } catch (Exception e) {
            return Exceptions.throwUnsafely(e);
        }
    }

    private synchronized GrpcService make() {
        GrpcService service = made;
        if (service == null) {
            service =
                    GrpcService.builder()
                            .addService(path, methods)
                            .jsonMarshallerFactory(StrictJson::of)
                            .build();
            try {
                service.serviceAdded(config);
            } catch (Exception e) {
                return Exceptions.throwUnsafely(e);
            }
            made = service;
        }
        return service;
    }
}
