package io.tempo.querier.diagnosis.errors;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Classifies an attribute by its key, according to what it tells about who is affected by an error.
 * The constants are ordered from the most to the least informative.
 */
enum AttributeRole {
    TENANT("(.*[._-])?(tenant|account|org|organi[sz]ation|workspace)([._-]?(id|name|slug))?"),
    USER("(?!db\\.|process\\.)(.*[._-])?(user|enduser|customer)([._-]?(id|name|email|hash))?"),
    VERSION("(service|app|deployment)\\.version|version"),
    POD("k8s\\.pod\\.name|host\\.name|service\\.instance\\.id"),
    /**
     * Other useful attributes: where a service runs, the requested path or statement, and the
     * application's own attributes.
     */
    OTHER(
            "cloud\\.(region|availability_zone)|k8s\\.(cluster|namespace|node)\\.name"
                    + "|deployment\\.environment(\\.name)?|url\\.path|http\\.target"
                    + "|db\\.(statement|query\\.text)"
                    + "|(?!(client|cloud|code|container|db|error|exception|express|gen_ai|host|http"
                    + "|k8s|messaging|net|network|os|otel|peer|process|rpc|server|service|telemetry"
                    + "|thread|url|user_agent)(\\.|$)).*");

    private final Pattern keys;

    AttributeRole(String keys) {
        this.keys = Pattern.compile(keys, Pattern.CASE_INSENSITIVE);
    }

    /**
     * Returns the role of an attribute key; empty for the standard attributes with which
     * instrumentation describes a call.
     */
    static Optional<AttributeRole> of(String key) {
        return Arrays.stream(values()).filter(role -> role.keys.matcher(key).matches()).findFirst();
    }

    /**
     * Returns the noun for a value of the attribute, such as "tenant" or "customer". Outside
     * Kubernetes, a pod is called "host" or "instance".
     */
    String noun(String key) {
        if (this == TENANT || this == USER) {
            Matcher parts = keys.matcher(key);
            String word = parts.matches() ? parts.group(2).toLowerCase(Locale.ROOT) : word();
            return word.equals("enduser") ? "user" : word.equals("org") ? "organization" : word;
        }
        if (this != POD || key.contains("pod")) {
            return word();
        }
        return key.contains("host") ? "host" : "instance";
    }

    String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
