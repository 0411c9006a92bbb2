package io.tempo.core.storage.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;

import io.tempo.core.config.S3Config;
import io.tempo.core.json.Json;
import io.tempo.core.storage.bucket.BucketSettings;

import software.amazon.awssdk.utils.Md5Utils;
import software.amazon.awssdk.utils.http.SdkHttpUtils;

import java.io.IOException;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;

/**
 * The headers by which configuration has a say in how objects are kept: storage class, tags,
 * metadata, encryption. As headers and not as typed fields, because three kinds of requests share
 * them.
 *
 * <p>Names: Amazon S3 API reference, PutObject, CopyObject and "Specifying server-side encryption".
 */
final class RequestHeaders {

    private static final String SSE = "x-amz-server-side-encryption";
    private static final String CUSTOMER_KEY = SSE + "-customer-";
    private static final String SOURCE_CUSTOMER_KEY =
            "x-amz-copy-source-server-side-encryption-customer-";

    private static final int CUSTOMER_KEY_BYTES = 32;

    /** The folder with the logs and heartbeats of replicas. */
    private static final String PEERS = "@peers/";

    private final String storageClass;
    private final String prefix;
    private final Map<String, String> reading = new LinkedHashMap<>();
    private final Map<String, String> writing = new LinkedHashMap<>();
    private final Map<String, String> copying = new LinkedHashMap<>();

    /**
     * @throws IOException if a key for encryption is none
     */
    RequestHeaders(String block, S3Config config) throws IOException {
        this.storageClass = config.storageClass();
        this.prefix = BucketSettings.prefix(block + ".prefix", config.prefix());
        encrypt(block, config.sse());
        writing.putAll(copying);
        // A copy takes tags and metadata from its source.
        if (!config.tags().isEmpty()) {
            writing.put("x-amz-tagging", query(config.tags()));
        }
        config.metadata().forEach((name, value) -> writing.put("x-amz-meta-" + name, value));
        if (config.sse().type().equals("SSE-C")) {
            customerKey(customerKey(block, config.sse()));
        }
    }

    private void encrypt(String block, S3Config.Sse sse) throws IOException {
        switch (sse.type()) {
            case "SSE-S3" -> copying.put(SSE, "AES256");
            case "SSE-KMS" -> {
                copying.put(SSE, "aws:kms");
                if (!sse.kmsKeyId().isEmpty()) {
                    copying.put(SSE + "-aws-kms-key-id", sse.kmsKeyId());
                }
                if (!sse.kmsEncryptionContext().isEmpty()) {
                    copying.put(SSE + "-context", base64(context(block, sse)));
                }
            }
            default -> {
                // None, or with the customer's key, which every request has to carry.
            }
        }
    }

    private static byte[] context(String block, S3Config.Sse sse) throws IOException {
        byte[] context = sse.kmsEncryptionContext().getBytes(UTF_8);
        try {
            if (Json.MAPPER.readTree(context).isObject()) {
                return context;
            }
        } catch (JsonProcessingException e) {
            throw wrongContext(block, e);
        }
        throw wrongContext(block, null);
    }

    private static IOException wrongContext(String block, Throwable cause) {
        return new IOException(
                block + ".sse.kms_encryption_context: expected a JSON object", cause);
    }

    private static byte[] customerKey(String block, S3Config.Sse sse) throws IOException {
        byte[] key = sse.encryptionKey().value().getBytes(UTF_8);
        if (key.length != CUSTOMER_KEY_BYTES) {
            throw new IOException(
                    block
                            + ".sse.encryption_key: expected "
                            + CUSTOMER_KEY_BYTES
                            + " bytes for SSE-C, found "
                            + key.length);
        }
        return key;
    }

    private void customerKey(byte[] key) {
        customerKey(reading, CUSTOMER_KEY, key);
        customerKey(writing, CUSTOMER_KEY, key);
        customerKey(copying, CUSTOMER_KEY, key);
        customerKey(copying, SOURCE_CUSTOMER_KEY, key);
    }

    private static void customerKey(Map<String, String> headers, String name, byte[] key) {
        headers.put(name + "algorithm", "AES256");
        headers.put(name + "key", base64(key));
        headers.put(name + "key-MD5", base64(Md5Utils.computeMD5Hash(key)));
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static String query(Map<String, String> tags) {
        StringJoiner query = new StringJoiner("&");
        tags.forEach(
                (name, value) ->
                        query.add(
                                SdkHttpUtils.urlEncode(name)
                                        + '='
                                        + SdkHttpUtils.urlEncode(value)));
        return query.toString();
    }

    /**
     * The storage class of a new object; null for the bucket's default. Colder classes cost more
     * for each write and bill a minimum size and duration, so objects that live for seconds get
     * none: those of replicas, and the lease and its trial objects, which are outside of all
     * folders.
     *
     * @param name the object's name in the bucket, with the store's prefix
     */
    String storageClass(String name) {
        String key = name.substring(prefix.length());
        boolean isShortLived = key.startsWith(PEERS) || !key.contains("/");
        return storageClass.isEmpty() || isShortLived ? null : storageClass;
    }

    /** For requests that read an object or write a part of one. */
    Map<String, String> reading() {
        return reading;
    }

    /** For requests that make a new object. */
    Map<String, String> writing() {
        return writing;
    }

    /** For requests that make an object of another one. */
    Map<String, String> copying() {
        return copying;
    }
}
