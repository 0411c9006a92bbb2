package io.tempo.core.storage.gcs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The part of the JSON API of Google Cloud Storage that the store uses, written from its
 * documentation, in memory. It uses freedoms of the API that clients tend to forget: listings have
 * short pages and begin with an empty one. As in GCS, a change of an object within a second of its
 * last write gets 429.
 */
public final class GcsTestServer {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int PAGE = 3;
    private static final int CHUNK_UNIT = 256 << 10;

    private static final Pattern PATH =
            Pattern.compile(
                    "(/upload|/download)?/storage/v1/b/([^/]+)/o"
                            + "(?:/([^/]+)(?:/copyTo/b/[^/]+/o/([^/]+))?)?");
    private static final Pattern RANGE = Pattern.compile("bytes[= ](\\d+)-(\\d+)(?:/(\\d+|\\*))?");

    private static GcsTestServer shared;

    private final HttpServer server;
    private final Map<String, Bucket> buckets = new HashMap<>();
    private final Map<String, Session> sessions = new HashMap<>();
    private final Map<String, Consumer<String>> beforeRequests = new ConcurrentHashMap<>();
    private long nextNumber = 1_700_000_000_000_000L;

    private static final Reply THROTTLED =
            Reply.error(429, "The object exceeded the rate limit for object mutation operations.");

    private record Stored(ObjectNode properties, byte[] content, long writtenNanos) {}

    private record Bucket(NavigableMap<String, Stored> objects, Duration rewriteInterval) {

        boolean throttles(String name) {
            Stored old = objects.get(name);
            return old != null && System.nanoTime() - old.writtenNanos < rewriteInterval.toNanos();
        }
    }

    private record Reply(int status, byte[] body, String... headers) {

        static Reply of(ObjectNode json) {
            return new Reply(200, json.toString().getBytes(UTF_8));
        }

        static Reply error(int status, String message) {
            ObjectNode json = JSON.createObjectNode();
            json.putObject("error").put("code", status).put("message", message);
            return new Reply(status, of(json).body);
        }
    }

    private static final class Session {
        final ObjectNode properties;
        final ByteArrayOutputStream received = new ByteArrayOutputStream();
        Reply finished;

        Session(ObjectNode properties) {
            this.properties = properties;
        }
    }

    private GcsTestServer() throws IOException {
        // Otherwise each response with a body takes 40 ms.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        server.createContext("/", this::serve);
        server.start();
    }

    /** One server for all tests of a JVM. */
    public static synchronized GcsTestServer shared() throws IOException {
        if (shared == null) {
            shared = new GcsTestServer();
        }
        return shared;
    }

    public int port() {
        return server.getAddress().getPort();
    }

    /** Makes an empty bucket and returns its name. */
    public String newBucket() {
        return newBucket(Duration.ofSeconds(1));
    }

    /** The same with another least time between the changes of an object. */
    synchronized String newBucket(Duration rewriteInterval) {
        String name = "bucket-" + buckets.size();
        buckets.put(name, new Bucket(new TreeMap<>(), rewriteInterval));
        return name;
    }

    /** From now on, an action is told the object of each request to a bucket, and may block. */
    public void beforeRequests(String bucket, Consumer<String> action) {
        beforeRequests.put(bucket, action);
    }

    /** The keys of {@code storage.trace.gcs} for a bucket, as YAML without braces. */
    public static String yaml(int port, String bucket) {
        return "bucket_name: %s, endpoint: 'http://127.0.0.1:%d/storage/v1/', insecure: true"
                .formatted(bucket, port);
    }

    synchronized ObjectNode properties(String bucket, String name) {
        return buckets.get(bucket).objects.get(name).properties;
    }

    synchronized boolean hasOpenUpload(String name) {
        return sessions.values().stream()
                .anyMatch(
                        s -> s.finished == null && s.properties.path("name").asText().equals(name));
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            Matcher path = PATH.matcher(exchange.getRequestURI().getRawPath());
            if (path.matches() && path.group(3) != null) {
                beforeRequests.getOrDefault(path.group(2), _ -> {}).accept(name(path.group(3)));
            }
            Reply reply = answer(exchange, exchange.getRequestBody().readAllBytes());
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            if ("close".equals(exchange.getRequestHeaders().getFirst("Connection"))) {
                exchange.getResponseHeaders().set("Connection", "close");
            }
            for (int i = 0; i < reply.headers.length; i += 2) {
                exchange.getResponseHeaders().set(reply.headers[i], reply.headers[i + 1]);
            }
            exchange.sendResponseHeaders(
                    reply.status, reply.body.length == 0 ? -1 : reply.body.length);
            exchange.getResponseBody().write(reply.body);
        }
    }

    private synchronized Reply answer(HttpExchange request, byte[] body) throws IOException {
        Matcher path = PATH.matcher(request.getRequestURI().getRawPath());
        if (!path.matches()) {
            return Reply.error(400, "Unknown path " + request.getRequestURI());
        }
        Bucket bucket = buckets.get(path.group(2));
        if (bucket == null) {
            return Reply.error(404, "The specified bucket does not exist.");
        }
        Map<String, String> query = new HashMap<>();
        for (String pair : String.valueOf(request.getRequestURI().getRawQuery()).split("&", -1)) {
            String[] parts = pair.split("=", 2);
            query.put(parts[0], parts.length == 1 ? "" : URLDecoder.decode(parts[1], UTF_8));
        }
        if ("/upload".equals(path.group(1))) {
            return upload(request, query, body, bucket);
        }
        if (path.group(3) == null) {
            return list(query, bucket.objects);
        }
        String name = name(path.group(3));
        Stored object = bucket.objects.get(name);
        if (object == null) {
            return Reply.error(404, "No such object: " + path.group(2) + "/" + name);
        }
        if (request.getRequestMethod().equals("DELETE")) {
            if (bucket.throttles(name)) {
                return THROTTLED;
            }
            bucket.objects.remove(name);
            return new Reply(204, new byte[0]);
        }
        if (path.group(4) != null) {
            ObjectNode copy = object.properties.deepCopy().put("name", name(path.group(4)));
            return store(bucket, copy, object.content);
        }
        return "media".equals(query.get("alt"))
                ? download(object, request.getRequestHeaders().getFirst("Range"))
                : Reply.of(object.properties);
    }

    private static String name(String segment) {
        return URLDecoder.decode(segment.replace("+", "%2B"), UTF_8);
    }

    private static Reply download(Stored object, String header) {
        String generation = object.properties.get("generation").asText();
        Matcher range = RANGE.matcher(String.valueOf(header));
        if (!range.matches()) {
            return new Reply(200, object.content, "x-goog-generation", generation);
        }
        int from = Integer.parseInt(range.group(1));
        int to = Math.min(Integer.parseInt(range.group(2)) + 1, object.content.length);
        return from >= to
                ? Reply.error(416, "The requested range cannot be satisfied.")
                : new Reply(206, Arrays.copyOfRange(object.content, from, to));
    }

    private static Reply list(Map<String, String> query, NavigableMap<String, Stored> bucket) {
        ObjectNode page = JSON.createObjectNode().put("kind", "storage#objects");
        String token = query.get("pageToken");
        if (token == null) {
            return Reply.of(page.put("nextPageToken", ">" + query.getOrDefault("startOffset", "")));
        }
        String prefix = query.getOrDefault("prefix", "");
        int seen = 0;
        for (Map.Entry<String, Stored> object : bucket.tailMap(token.substring(1)).entrySet()) {
            String name = object.getKey();
            if (!name.startsWith(prefix)) {
                continue;
            }
            if (seen++ == PAGE) {
                return Reply.of(page.put("nextPageToken", ">" + name));
            }
            int slash = query.containsKey("delimiter") ? name.indexOf('/', prefix.length()) : -1;
            if (slash < 0) {
                page.withArray("items").add(object.getValue().properties);
            } else {
                page.withArray("prefixes").add(name.substring(0, slash + 1));
            }
        }
        return Reply.of(page);
    }

    private Reply upload(
            HttpExchange request, Map<String, String> query, byte[] body, Bucket bucket)
            throws IOException {
        String id = query.get("upload_id");
        if (id != null) {
            if (!sessions.containsKey(id)) {
                return Reply.error(404, "No such upload");
            }
            if (request.getRequestMethod().equals("DELETE")) {
                sessions.remove(id);
                return Reply.error(499, "Cancelled");
            }
            String range = request.getRequestHeaders().getFirst("Content-Range");
            return chunk(sessions.get(id), range, body, bucket);
        }
        if (query.get("uploadType").equals("resumable")) {
            id = Long.toString(nextNumber++);
            sessions.put(id, new Session((ObjectNode) JSON.readTree(body)));
            String host = request.getRequestHeaders().getFirst("Host");
            String session = "http://" + host + request.getRequestURI() + "&upload_id=" + id;
            return new Reply(200, new byte[0], "Location", session);
        }
        String type = request.getRequestHeaders().getFirst("Content-Type");
        String boundary = "\r\n--" + type.replaceFirst(".*boundary=\"?([^\"]+)\"?", "$1");
        String[] parts = ("\r\n" + new String(body, ISO_8859_1)).split(Pattern.quote(boundary), -1);
        ObjectNode properties = (ObjectNode) JSON.readTree(partBody(parts[1]));
        Stored old = bucket.objects.get(properties.get("name").asText());
        String current = old == null ? "0" : old.properties.get("generation").asText();
        return query.getOrDefault("ifGenerationMatch", current).equals(current)
                ? store(bucket, properties, partBody(parts[2]))
                : Reply.error(412, "A precondition did not hold.");
    }

    private static byte[] partBody(String part) {
        return part.substring(part.indexOf("\r\n\r\n") + 4).getBytes(ISO_8859_1);
    }

    /** Bytes that the session already has are ignored. */
    private Reply chunk(Session session, String header, byte[] body, Bucket bucket) {
        if (session.finished != null) {
            return session.finished;
        }
        Matcher range = RANGE.matcher(header);
        if (!range.matches()) {
            return Reply.error(400, "Invalid Content-Range");
        }
        int known = session.received.size() - Integer.parseInt(range.group(1));
        boolean last = !range.group(3).equals("*");
        if (known < 0 || (!last && body.length % CHUNK_UNIT != 0)) {
            return Reply.error(400, "Invalid offset or size of a chunk");
        }
        session.received.write(body, known, body.length - known);
        if (last && session.received.size() == Integer.parseInt(range.group(3))) {
            Reply reply = store(bucket, session.properties, session.received.toByteArray());
            session.finished = reply.status == 200 ? reply : null;
            return reply;
        }
        return new Reply(308, new byte[0], "Range", "bytes=0-" + (session.received.size() - 1));
    }

    private Reply store(Bucket bucket, ObjectNode properties, byte[] content) {
        String name = properties.get("name").asText();
        if (bucket.throttles(name)) {
            return THROTTLED;
        }
        properties
                .put("size", Integer.toString(content.length))
                .put("generation", Long.toString(nextNumber++))
                .put("updated", Instant.now().toString());
        bucket.objects.put(name, new Stored(properties, content, System.nanoTime()));
        return Reply.of(properties);
    }
}
