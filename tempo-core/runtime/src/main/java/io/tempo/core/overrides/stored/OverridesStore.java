package io.tempo.core.overrides.stored;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;

import io.tempo.core.config.loader.UserLimits;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.UnsupportedConditionException;
import io.tempo.core.storage.VersionedObject;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Stores each tenant's overrides in {@code FOLDER/TENANT/overrides.json}, with conditional writes.
 * Stores have no conditional delete, so a deleted document is the object <code>{}</code>, which
 * sets nothing for Tempo either. Thread-safe.
 */
public final class OverridesStore implements AutoCloseable {

    /** The ETag of a document that does not exist. */
    static final String ABSENT = "0";

    private static final String TEMPO_FOLDER = "overrides/";

    /**
     * The folder of the overrides. It is not a valid tenant ID, so no release polls, compacts or
     * deletes it.
     */
    private static final String SHARED_FOLDER = "@overrides/";

    private static final String NAME = "/overrides.json";
    private static final byte[] DELETED = {'{', '}'};

    private final ObjectStore objects;
    private final boolean confirmVersioning;

    /** Writes go to the first; the others are read if it has no object for a tenant. */
    private final List<String> folders;

    /**
     * The stored state of a tenant.
     *
     * @param content empty if there is no document
     * @param version the version of the object that a write replaces; empty if there is none
     */
    record Stored(Optional<ByteString> content, String etag, Optional<String> version) {

        /**
         * Parses the stored document; empty if there is none.
         *
         * @throws IllegalArgumentException if it is damaged
         */
        Optional<UserLimits> limits() {
            return content.map(bytes -> UserLimits.parse(bytes.toByteArray()));
        }
    }

    /**
     * Creates a store that closes {@code objects} when it is closed.
     *
     * @param hasTraces whether the first level of {@code objects} holds the folders of tenants
     * @param confirmVersioning whether a write fails if the store refuses conditions
     */
    public OverridesStore(ObjectStore objects, boolean hasTraces, boolean confirmVersioning) {
        this.objects = objects;
        this.confirmVersioning = confirmVersioning;
        this.folders = hasTraces ? List.of(SHARED_FOLDER, TEMPO_FOLDER) : List.of(TEMPO_FOLDER);
    }

    /** The objects of the tenants that may have a document. */
    Map<TenantId, List<ObjectInfo>> list() throws IOException {
        Map<TenantId, List<ObjectInfo>> tenants = new HashMap<>();
        for (String folder : folders) {
            for (ObjectInfo object : objects.list(folder)) {
                String key = object.key().substring(folder.length());
                if (key.endsWith(NAME)) {
                    tenant(key.substring(0, key.length() - NAME.length()))
                            .ifPresent(tenant ->
                                    tenants.computeIfAbsent(tenant, _ -> new ArrayList<>())
                                            .add(object));
                }
            }
        }
        tenants.values().removeIf(objects -> objects.getFirst().size() <= DELETED.length);
        return tenants;
    }

    private static Optional<TenantId> tenant(String folder) {
        try {
            return Optional.of(new TenantId(folder));
        } catch (IllegalArgumentException notATenant) {
            return Optional.empty();
        }
    }

    Stored read(TenantId tenant) throws IOException {
        for (String folder : folders) {
            VersionedObject object;
            try {
                object = objects.getVersioned(folder + tenant.value() + NAME);
            } catch (NoSuchObjectException e) {
                continue;
            }
            Optional<String> version =
                    Optional.of(object.version()).filter(v -> folder.equals(folders.getFirst()));
            return Arrays.equals(object.content(), DELETED)
                    ? new Stored(Optional.empty(), ABSENT, version)
                    : new Stored(
                            Optional.of(ByteString.copyFrom(object.content())),
                            etag(object.content()),
                            version);
        }
        return new Stored(Optional.empty(), ABSENT, Optional.empty());
    }

    /**
     * Replaces a document, or deletes it if {@code limits} is empty.
     *
     * @return the new ETag
     * @throws PreconditionFailedException if it has changed since {@code before} was read
     */
    String write(TenantId tenant, Stored before, Optional<UserLimits> limits) throws IOException {
        String key = folders.getFirst() + tenant.value() + NAME;
        byte[] content = limits.map(UserLimits::toBytes).orElse(DELETED);
        try {
            if (before.version().isPresent()) {
                objects.putIfUnchanged(key, content, before.version().get());
            } else {
                objects.putIfAbsent(key, content);
            }
        } catch (UnsupportedConditionException e) {
            if (confirmVersioning) {
                throw new IOException(
                        "the store does not support conditional writes; to write without them, set"
                            + " overrides.user_configurable_overrides.client.confirm_versioning:"
                            + " false",
                        e);
            }
            objects.put(key, content);
        }
        return etag(content);
    }

    /**
     * A hash of the content, since the object versions of some stores are not valid in a header.
     */
    private static String etag(byte[] content) {
        return Hashing.sha256().hashBytes(content).toString().substring(0, 32);
    }

    @Override
    public void close() {
        objects.close();
    }
}
