package io.tempo.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.collect.Comparators;
import com.google.common.xml.XmlEscapers;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectOutput;
import io.tempo.core.storage.ObjectStore;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Serves a folder, and possibly {@link ClonedBlocks}, as an S3 bucket on the loopback address. It
 * delays every answer, and counts requests. It checks no signatures. Thread-safe.
 */
final class SlowBucket implements AutoCloseable {

    static final String NAME = "traces";

    private static final int BACKLOG = 1024;
    private static final int PAGE_NAMES = 1000;
    private static final Pattern ACCESS_KEY = Pattern.compile("Credential=([^/]+)/");
    private static final Pattern KEY = Pattern.compile("<Key>([^<]+)</Key>");
    private static final DateTimeFormatter HTTP_DATE =
            DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);

    static {
        System.setProperty("sun.net.httpserver.nodelay", "true");
        System.setProperty("sun.net.httpserver.maxIdleConnections", Integer.toString(BACKLOG));
    }

    private final ObjectStore objects;
    private final ClonedBlocks clones;
    private final HttpServer server;
    private final Map<String, SortedMap<Integer, byte[]>> uploads = new ConcurrentHashMap<>();
    private final LongAdder reads = new LongAdder();
    private final LongAdder listings = new LongAdder();
    private final LongAdder writes = new LongAdder();
    private final LongAdder bytes = new LongAdder();

    private final Map<String, Counts> byAccessKey = new ConcurrentHashMap<>();
    private volatile Duration delay = Duration.ZERO;

    /**
     * The requests of one client, without those for the scheduler's lease, which never stop.
     *
     * @param writes all that change the bucket, deletions included
     * @param bytes of the objects that were read
     */
    record Counts(long reads, long listings, long writes, long bytes) {
        static final Counts NONE = new Counts(0, 0, 0, 0);

        Counts plus(Counts more) {
            return new Counts(
                    reads + more.reads,
                    listings + more.listings,
                    writes + more.writes,
                    bytes + more.bytes);
        }

        Counts since(Counts before) {
            return plus(new Counts(-before.reads, -before.listings, -before.writes, -before.bytes));
        }
    }

    /** Serves on a free port. */
    SlowBucket(Path folder, Duration delay) throws IOException {
        this(folder, new ClonedBlocks(), 0);
        this.delay = delay;
    }

    /** Serves clones too, at first without a delay. All writes go to the folder. */
    SlowBucket(Path folder, ClonedBlocks clones, int port) throws IOException {
        this.objects = new LocalObjectStore(folder);
        this.clones = clones;
        server =
                HttpServer.create(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), port), BACKLOG);
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        server.createContext("/" + NAME, this::serve);
        server.start();
    }

    int port() {
        return server.getAddress().getPort();
    }

    /** Requests for objects so far. */
    long reads() {
        return reads.sum();
    }

    long listings() {
        return listings.sum();
    }

    /** Requests that are billed as writes so far: also copies and the steps of an upload. */
    long writes() {
        return writes.sum();
    }

    /** Bytes of objects that were read so far. */
    long bytes() {
        return bytes.sum();
    }

    /** The requests with an access key so far. */
    Counts counts(String accessKey) {
        return byAccessKey.getOrDefault(accessKey, Counts.NONE);
    }

    void setDelay(Duration value) {
        delay = value;
    }

    /** Waits until the {@link #counts} have not changed for some time. */
    void awaitQuiet(Duration time) throws InterruptedException {
        Map<String, Counts> seen = Map.copyOf(byAccessKey);
        long since = System.nanoTime();
        while (System.nanoTime() - since < time.toNanos()) {
            Thread.sleep(100);
            if (!seen.equals(byAccessKey)) {
                seen = Map.copyOf(byAccessKey);
                since = System.nanoTime();
            }
        }
    }

    private void count(HttpExchange exchange, String key, Counts more) {
        String authorization = exchange.getRequestHeaders().getFirst("Authorization");
        Matcher accessKey = ACCESS_KEY.matcher(String.valueOf(authorization));
        if (accessKey.find() && (key.isEmpty() || key.contains("/"))) {
            byAccessKey.merge(accessKey.group(1), more, Counts::plus);
        }
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            String key = key(exchange.getRequestURI().getPath());
            Map<String, String> query = query(exchange.getRequestURI().getRawQuery());
            Thread.sleep(delay);
            boolean changes = !Set.of("GET", "HEAD").contains(exchange.getRequestMethod());
            count(
                    exchange,
                    key,
                    changes
                            ? new Counts(0, 0, 1, 0)
                            : key.isEmpty() ? new Counts(0, 1, 0, 0) : new Counts(1, 0, 0, 0));
            try {
                switch (exchange.getRequestMethod()) {
                    case "GET", "HEAD" -> {
                        (key.isEmpty() ? listings : reads).increment();
                        if (key.isEmpty()) {
                            list(exchange, query);
                        } else {
                            read(exchange, key);
                        }
                    }
                    case "PUT" -> put(exchange, key, query);
                    case "POST" -> {
                        if (query.containsKey("delete")) {
                            deleteAll(exchange);
                        } else {
                            beginOrCompleteUpload(exchange, key, query.get("uploadId"));
                        }
                    }
                    case "DELETE" -> delete(exchange, key, query.get("uploadId"));
                    default -> refuse(exchange, 501, "NotImplemented");
                }
            } catch (NoSuchObjectException e) {
                refuse(exchange, 404, "NoSuchKey");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static String key(String bucketAndKey) {
        return bucketAndKey.replaceFirst("^/?" + NAME + "/?", "");
    }

    private static Map<String, String> query(String raw) {
        Map<String, String> query = new HashMap<>();
        for (String pair : Splitter.on('&').split(raw == null ? "" : raw)) {
            List<String> parts = Splitter.on('=').limit(2).splitToList(pair);
            query.put(
                    parts.getFirst(),
                    parts.size() == 1 ? "" : URLDecoder.decode(parts.get(1), UTF_8));
        }
        return query;
    }

    private void read(HttpExchange exchange, String key) throws IOException {
        ObjectInfo object = stat(key);
        Headers headers = exchange.getResponseHeaders();
        headers.set("ETag", etag(object));
        headers.set("Last-Modified", HTTP_DATE.format(object.modified()));
        if (exchange.getRequestMethod().equals("HEAD")) {
            headers.set("Content-Length", Long.toString(object.size()));
            exchange.sendResponseHeaders(200, -1);
            return;
        }
        String range = exchange.getRequestHeaders().getFirst("Range");
        long from = 0;
        long last = object.size() - 1;
        if (range != null) {
            List<String> ends = Splitter.on('-').splitToList(range.substring("bytes=".length()));
            from = Long.parseLong(ends.get(0));
            last = ends.get(1).isEmpty() ? last : Math.min(last, Long.parseLong(ends.get(1)));
            headers.set("Content-Range", "bytes " + from + "-" + last + "/" + object.size());
        }
        int length = Math.toIntExact(last + 1 - from);
        ByteBuffer content = content(object, from, length);
        bytes.add(length);
        count(exchange, key, new Counts(0, 0, 0, length));
        exchange.sendResponseHeaders(range == null ? 200 : 206, length == 0 ? -1 : length);
        exchange.getResponseBody().write(content.array(), content.arrayOffset(), length);
    }

    private ObjectInfo stat(String key) throws IOException {
        Optional<ClonedBlocks.Content> cloned = clones.find(key);
        return cloned.isPresent() ? cloned.get().info() : objects.stat(key);
    }

    private ByteBuffer content(ObjectInfo object, long from, int length) throws IOException {
        Optional<ClonedBlocks.Content> cloned = clones.find(object.key());
        return cloned.isPresent()
                ? cloned.get().read(from, length)
                : objects.open(object.key(), object.size()).read(from, length);
    }

    private void list(HttpExchange exchange, Map<String, String> query) throws IOException {
        if (query.containsKey("location")) {
            answer(exchange, 200, element("LocationConstraint", ""));
            return;
        }
        String prefix = query.getOrDefault("prefix", "");
        String folder = prefix.substring(0, prefix.lastIndexOf('/') + 1);
        String start = query.getOrDefault("start-after", query.getOrDefault("marker", ""));
        String after = Comparators.max(query.getOrDefault("continuation-token", start), prefix);
        boolean delimited = !query.getOrDefault("delimiter", "").isEmpty();
        NavigableMap<String, ObjectInfo> stored = new TreeMap<>();
        objects.list(folder).forEach(object -> stored.put(object.key(), object));
        StringBuilder found = new StringBuilder();
        Optional<ObjectInfo> next = next(stored, prefix, after);
        for (int names = 0; next.isPresent() && names < PAGE_NAMES; names++) {
            after = next.get().key();
            int slash = delimited ? after.indexOf('/', prefix.length()) : -1;
            if (slash < 0) {
                found.append(element("Contents", describe(next.get())));
            } else {
                found.append(
                        element("CommonPrefixes", text("Prefix", after.substring(0, slash + 1))));
                after = after.substring(0, slash + 1) + '~';
            }
            next = next(stored, prefix, after);
        }
        found.append(text("IsTruncated", next.isPresent()));
        if (next.isPresent()) {
            found.append(
                    text(
                            query.containsKey("list-type") ? "NextContinuationToken" : "NextMarker",
                            after));
        }
        answer(exchange, 200, element("ListBucketResult", found.toString()));
    }

    /** The first object with a prefix after a name, of the folder or of the clones. */
    private Optional<ObjectInfo> next(
            NavigableMap<String, ObjectInfo> stored, String prefix, String after) {
        return Stream.concat(
                        Stream.ofNullable(stored.higherEntry(after)).map(Map.Entry::getValue),
                        clones.after(after).stream())
                .min(Comparator.comparing(ObjectInfo::key))
                .filter(object -> object.key().startsWith(prefix));
    }

    private static String describe(ObjectInfo object) {
        return text("Key", object.key())
                + text("Size", object.size())
                + text("ETag", etag(object))
                + text("LastModified", object.modified().truncatedTo(ChronoUnit.MILLIS));
    }

    private void put(HttpExchange exchange, String key, Map<String, String> query)
            throws IOException {
        writes.increment();
        String source = exchange.getRequestHeaders().getFirst("x-amz-copy-source");
        if (query.containsKey("uploadId")) {
            String part = query.get("partNumber");
            uploads.get(query.get("uploadId")).put(Integer.valueOf(part), body(exchange));
            exchange.getResponseHeaders().set("ETag", '"' + part + '"');
            exchange.sendResponseHeaders(200, -1);
        } else if (source != null) {
            ObjectInfo copied = stat(key(URLDecoder.decode(source, UTF_8)));
            byte[] content = new byte[Math.toIntExact(copied.size())];
            content(copied, 0, content.length).get(content);
            write(exchange, key, List.of(content), "CopyObjectResult");
        } else {
            write(exchange, key, List.of(body(exchange)), "");
        }
    }

    private void beginOrCompleteUpload(HttpExchange exchange, String key, String upload)
            throws IOException {
        writes.increment();
        if (upload == null) {
            String id = UUID.randomUUID().toString();
            uploads.put(id, new ConcurrentSkipListMap<>());
            answer(exchange, 200, element("InitiateMultipartUploadResult", text("UploadId", id)));
            return;
        }
        write(exchange, key, uploads.remove(upload).values(), "CompleteMultipartUploadResult");
    }

    /** Writes an object if the request's conditions hold; without a result the body is empty. */
    private synchronized void write(
            HttpExchange exchange, String key, Collection<byte[]> parts, String result)
            throws IOException {
        Headers request = exchange.getRequestHeaders();
        String current = currentEtag(key);
        String expected = request.getFirst("If-Match");
        if ((request.containsKey("If-None-Match") && !current.isEmpty())
                || (expected != null && !expected.equals(current))) {
            refuse(exchange, 412, "PreconditionFailed");
            return;
        }
        try (ObjectOutput out = objects.create(key)) {
            for (byte[] part : parts) {
                out.write(part);
            }
            out.commit();
        }
        clones.delete(key);
        ObjectInfo object = objects.stat(key);
        exchange.getResponseHeaders().set("ETag", etag(object));
        String body = element(result, text("Bucket", NAME) + describe(object));
        answer(exchange, 200, result.isEmpty() ? "" : body);
    }

    private String currentEtag(String key) throws IOException {
        try {
            return etag(stat(key));
        } catch (NoSuchObjectException e) {
            return "";
        }
    }

    private void delete(HttpExchange exchange, String key, String upload) throws IOException {
        if (upload == null) {
            clones.delete(key);
            objects.delete(key);
        } else {
            uploads.remove(upload);
        }
        exchange.sendResponseHeaders(204, -1);
    }

    private void deleteAll(HttpExchange exchange) throws IOException {
        StringBuilder deleted = new StringBuilder();
        for (Matcher key = KEY.matcher(new String(body(exchange), UTF_8)); key.find(); ) {
            clones.delete(key.group(1));
            objects.delete(key.group(1));
            deleted.append(element("Deleted", key.group()));
        }
        answer(exchange, 200, element("DeleteResult", deleted.toString()));
    }

    /** The content of a request, also if it comes in signed chunks ("aws-chunked"). */
    private static byte[] body(HttpExchange exchange) throws IOException {
        InputStream in = exchange.getRequestBody();
        if (!exchange.getRequestHeaders().containsKey("x-amz-decoded-content-length")) {
            return in.readAllBytes();
        }
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (int size = chunkSize(in); size > 0; size = chunkSize(in)) {
            content.writeBytes(in.readNBytes(size));
            in.skipNBytes("\r\n".length());
        }
        return content.toByteArray();
    }

    private static int chunkSize(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int c = in.read(); c >= 0 && c != '\n'; c = in.read()) {
            line.append((char) c);
        }
        return Integer.parseInt(line.toString().replaceFirst("(?s)[;\r].*", ""), 16);
    }

    private static String etag(ObjectInfo object) {
        long nanos = Instant.EPOCH.until(object.modified(), ChronoUnit.NANOS);
        return "\"%x-%x\"".formatted(nanos, object.size());
    }

    private static String element(String name, String content) {
        return "<" + name + ">" + content + "</" + name + ">";
    }

    private static String text(String name, Object value) {
        return element(name, XmlEscapers.xmlContentEscaper().escape(value.toString()));
    }

    private static void refuse(HttpExchange exchange, int status, String code) throws IOException {
        answer(exchange, status, element("Error", text("Code", code) + text("Message", code)));
    }

    private static void answer(HttpExchange exchange, int status, String xml) throws IOException {
        byte[] body =
                exchange.getRequestMethod().equals("HEAD") ? new byte[0] : xml.getBytes(UTF_8);
        exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
        exchange.getResponseBody().write(body);
    }

    @Override
    public void close() {
        server.stop(0);
        objects.close();
    }
}
