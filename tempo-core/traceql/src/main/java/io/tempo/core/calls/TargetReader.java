package io.tempo.core.calls;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.Texts;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.Conventions;
import io.tempo.core.model.ValueType;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;

/**
 * Numbers the targets that the spans of a table name. A span costs one hash lookup, and a column is
 * read only when a span lacks all that are preferred to it. Not thread-safe.
 */
final class TargetReader {
    /** The id of "", for spans that are no calls. */
    static final int NONE = 0;

    /** The id for an answered call whose caller names no target. */
    static final int SOME_SERVICE = 1;

    /** Likewise for one that no span answers. */
    static final int UNKNOWN = 2;

    private final TraceTable table;
    private final Attribute systems = new Attribute(Conventions.DATABASE_SYSTEM);
    private final Attribute databases = new Attribute(Conventions.DATABASE_NAME);
    private final Attribute hosts = new Attribute(Conventions.HOST);
    private final Attribute ports = new Attribute(Conventions.PORT);
    private final Attribute urls = new Attribute(Conventions.URL);
    private final Attribute addresses = new Attribute(Conventions.IP_ADDRESS);
    private final Attribute brokers = new Attribute(Conventions.MESSAGING_SYSTEM);
    private final Attribute rpcServices = new Attribute(Conventions.RPC_SERVICE);
    private final Map<Parts, Integer> ids = new HashMap<>();
    private final List<String> texts = new ArrayList<>();

    private record Parts(boolean answered, String system, String name, String port, String rpc) {
        CallTarget target() {
            CallTarget.Kind kind =
                    system.isEmpty() ? CallTarget.Kind.EXTERNAL : CallTarget.Kind.DATABASE;
            String address =
                    name.isEmpty() || port.isEmpty() || name.endsWith(":" + port)
                            ? name
                            : name + ":" + port;
            return new CallTarget(
                    answered ? CallTarget.Kind.SERVICE : kind,
                    (system + " " + address).strip(),
                    rpc.replaceFirst("^/?(.+)/.*", "$1"));
        }
    }

    TargetReader(TraceTable table) {
        this.table = table;
        texts.add("");
        idOf(new Parts(true, "", "", "", ""));
        idOf(new Parts(false, "", "", "", ""));
    }

    /** The id of the target of a client or producer span. */
    int idOf(int span, boolean answered) {
        String system = systems.of(span);
        if (system.isEmpty()) {
            return idOf(new Parts(answered, "", host(span), ports.of(span), rpcServices.of(span)));
        }
        String database = databases.of(span);
        return idOf(
                new Parts(
                        answered, system, database.isEmpty() ? hosts.of(span) : database, "", ""));
    }

    private int idOf(Parts parts) {
        Integer id = ids.get(parts);
        if (id == null) {
            id = texts.size();
            ids.put(parts, id);
            texts.add(parts.target().text());
        }
        return id;
    }

    /** The {@link CallTarget#text} of each id. */
    ByteStrings texts() {
        return ByteStrings.of(texts.toArray(String[]::new));
    }

    private String host(int span) {
        String host = hosts.of(span);
        if (!host.isEmpty()) {
            return host;
        }
        Matcher url = Conventions.URL_PARTS.matcher(urls.of(span));
        String address = url.lookingAt() ? url.group(1) : addresses.of(span);
        return address.isEmpty() ? brokers.of(span) : address;
    }

    /** A span attribute with several spellings. */
    private final class Attribute {
        private final List<String> keys;
        private final AttributeColumn[] columns;
        private final Texts[] values;
        private int loaded;

        Attribute(List<String> keys) {
            this.keys = keys;
            this.columns = new AttributeColumn[keys.size()];
            this.values = new Texts[keys.size()];
        }

        /** The value under the first spelling that a span has; "" for none. */
        String of(int span) {
            for (int k = 0; k < columns.length; k++) {
                if (k == loaded) {
                    columns[loaded++] = table.attribute(AttributeScope.SPAN, keys.get(k));
                }
                byte type = columns[k] == null ? ValueType.NIL : columns[k].types()[span];
                if (type == ValueType.INT) {
                    return Long.toString(columns[k].values()[span]);
                }
                if (type == ValueType.STRING) {
                    if (values[k] == null) {
                        values[k] = new Texts(columns[k].strings());
                    }
                    return values[k].get((int) columns[k].values()[span]);
                }
            }
            return "";
        }
    }
}
