package io.tempo.querier.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;

import io.tempo.core.config.OverrideLimits;
import io.tempo.core.files.FileFailure;
import io.tempo.core.json.Json;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.Caveats;
import io.tempo.core.server.PermanentDeletionPolicy;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.Requester;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.server.UrlParameterCheck;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.pins.Pin;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.querier.api.pins.PinPolicy;
import io.tempo.querier.api.pins.TracePinner;
import io.tempo.querier.api.pins.TraceUnpinner;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.response.ResponseFormat;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.QueryContext;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** {@code /api/pins} lists the pins; {@code /api/pins/{id}} shows, pins and unpins a trace. */
final class PinApi {

    private static final Logger LOG = LoggerFactory.getLogger(PinApi.class);

    private static final int MAX_NOTE_LENGTH = 1000;
    private static final int MAX_BODY_BYTES = 64 << 10;
    private static final int CONCURRENT_READS = 32;

    private static final UrlParameterCheck LISTING =
            UrlParameterCheck.none("a trace id belongs in the path, as in /api/pins/ID");
    private static final UrlParameterCheck PINNING =
            UrlParameterCheck.none("a note belongs in the JSON body, as in {\"note\": \"text\"}");
    private static final UrlParameterCheck UNPINNING =
            new UrlParameterCheck(
                    List.of("force"),
                    "the request removes all pins of the trace in its path; GET lists them");

    private static final Comparator<ObjectNode> NEWEST_FIRST =
            Comparator.<ObjectNode>comparingLong(pin -> -pin.path("pinnedUnixMs").asLong())
                    .thenComparing(pin -> pin.path("traceID").asText());

    private final PinStore store;
    private final PinPolicy rules;
    private final TracePinner pinning;
    private final TraceUnpinner unpinning;

    PinApi(ApiContext api, PinStore store, PinPolicy rules) {
        this.store = store;
        this.rules = rules;
        BiFunction<Caller, TraceId, QueryContext> lookups =
                (caller, id) -> api.query(caller, QueryContext.Operation.TRACES, id.toHex());
        this.pinning = new TracePinner(api.frontend(), lookups, api.clock(), store, rules);
        this.unpinning = new TraceUnpinner(api.frontend(), lookups, store);
    }

    void register(ServerBuilder server, String path, ApiHandler handler) {
        String one = path + "/{traceID}";
        server.route().get(path).build(service(RoutePermission.READ, LISTING, handler, this::list));
        server.route()
                .get(one)
                .build(service(RoutePermission.READ, LISTING, handler, this::ofTrace));
        server.route()
                .post(one)
                .build(service(RoutePermission.ADMIN_OR_READ, PINNING, handler, this::pin));
        server.route()
                .delete(one)
                .build(service(RoutePermission.UNPIN, UNPINNING, handler, this::unpin));
    }

    private static HttpService service(
            RoutePermission access,
            UrlParameterCheck parameters,
            ApiHandler handler,
            ApiHandler.Endpoint endpoint) {
        HttpService service =
                handler.service(call -> {
                    try {
                        return endpoint.serve(call);
                    } catch (RequestException e) {
                        throw ApiCall.refused(e);
                    } catch (IOException e) {
                        throw new ApiException(
                                HttpStatus.SERVICE_UNAVAILABLE, FileFailure.describe(e));
                    }
                });
        return access.apply(parameters.apply(service));
    }

    private HttpResponse list(ApiCall call) throws IOException {
        List<Pin> pins = new ArrayList<>();
        for (TenantId tenant : call.tenants()) {
            store.list(tenant).stream().filter(Pin::isCommitted).forEach(pins::add);
        }
        return respond(call, pins);
    }

    private HttpResponse ofTrace(ApiCall call) throws ApiException, IOException {
        List<Pin> pins = new ArrayList<>();
        for (TenantId tenant : call.tenants()) {
            pins.addAll(store.find(tenant, id(call)));
        }
        return respond(call, pins);
    }

    private HttpResponse respond(ApiCall call, List<Pin> pins) throws IOException {
        List<ObjectNode> described = Collections.synchronizedList(new ArrayList<>());
        Concurrently.forEach(
                pins, CONCURRENT_READS, pin -> describe(call, pin).ifPresent(described::add));
        described.sort(NEWEST_FIRST);
        OverrideLimits.Pins limits = rules.limits().apply(call.caller().first());
        ObjectNode json = Json.MAPPER.createObjectNode();
        json.putArray("pins").addAll(described);
        return ResponseFormat.json(
                json.put("maxPins", limits.maxPins()).put("maxBytes", limits.maxBytes()));
    }

    /** Describes a pin. One that cannot be read is still listed, so that it can be unpinned. */
    private Optional<ObjectNode> describe(ApiCall call, Pin pin) {
        ObjectNode json =
                Json.MAPPER
                        .createObjectNode()
                        .put("traceID", pin.trace().toHex())
                        .put("bytes", pin.bytes());
        try {
            return store.description(pin).map(json::setAll);
        } catch (IOException e) {
            call.caller()
                    .report(Caveats.partial("a pin cannot be read: " + FileFailure.describe(e)));
            return Optional.of(json);
        }
    }

    private HttpResponse pin(ApiCall call) throws Exception {
        String caller = authorize(call);
        TraceId id = id(call);
        pinning.pin(call.caller(), id, note(call.jsonBody(MAX_BODY_BYTES)), caller);
        LOG.info("trace {} of tenant {} pinned by {}", id.toHex(), call.caller().first(), caller);
        return ofTrace(call);
    }

    private HttpResponse unpin(ApiCall call) throws Exception {
        String caller = authorize(call);
        TraceId id = id(call);
        boolean force = call.parameters().bool("force", false);
        unpinning.unpin(call.caller(), id, force, deletionRefusal(call));
        LOG.info("trace {} of tenant {} unpinned by {}", id.toHex(), call.caller().first(), caller);
        return respond(call, List.of());
    }

    /** Why the request may not delete permanently; empty if it may. */
    private static Optional<String> deletionRefusal(ApiCall call) {
        try {
            PermanentDeletionPolicy.authorize(call.ctx());
            return Optional.empty();
        } catch (RequestException e) {
            return Optional.of(e.getMessage());
        }
    }

    /** Checks that the request may change the pins of one tenant, and returns its caller's name. */
    private String authorize(ApiCall call) throws RequestException {
        Requester requester = Requester.of(call.ctx());
        if (!rules.limits().apply(requester.tenant()).allowReadRole()) {
            requester.requireAdmin(requester.tenant());
        }
        return requester.caller();
    }

    private static TraceId id(ApiCall call) throws ApiException {
        return TraceApi.id(call.ctx().pathParam("traceID"));
    }

    private static String note(JsonNode json) throws ApiException {
        boolean isObject = json.isObject() || json.isMissingNode();
        if (!isObject || json.size() != (json.path("note").isTextual() ? 1 : 0)) {
            throw ApiException.badRequest("expected no body, or JSON such as {\"note\": \"text\"}");
        }
        String note = json.path("note").asText().strip();
        if (note.length() > MAX_NOTE_LENGTH) {
            throw ApiException.badRequest(
                    "the note has %d characters, the limit is %d"
                            .formatted(note.length(), MAX_NOTE_LENGTH));
        }
        return note;
    }
}
