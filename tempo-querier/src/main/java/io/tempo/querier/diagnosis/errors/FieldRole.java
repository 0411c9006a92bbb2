package io.tempo.querier.diagnosis.errors;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** What an attribute says about who is hit by an error, by its key. The most telling first. */
enum FieldRole {
    TENANT("(.*[._-])?(tenant|account|org|organi[sz]ation|workspace)([._-]?(id|name|slug))?"),
    USER("(?!db\\.|process\\.)(.*[._-])?(user|enduser|customer)([._-]?(id|name|email|hash))?"),
    VERSION("(service|app|deployment)\\.version|version"),
    POD("k8s\\.pod\\.name|host\\.name|service\\.instance\\.id"),
    /**
     * Where a service runs, the path or statement that was requested, and the application's own
     * attributes.
     */
    OTHER(
            "cloud\\.(region|availability_zone)|k8s\\.(cluster|namespace|node)\\.name"
                    + "|deployment\\.environment(\\.name)?|url\\.path|http\\.target"
                    + "|db\\.(statement|query\\.text)"
                    + "|(?!(client|cloud|code|container|db|error|exception|express|gen_ai|host|http"
                    + "|k8s|messaging|net|network|os|otel|peer|process|rpc|server|service|telemetry"
                    + "|thread|url|user_agent)(\\.|$)).*");

    private final Pattern keys;

    FieldRole(String keys) {
        this.keys = Pattern.compile(keys, Pattern.CASE_INSENSITIVE);
    }

    /** Empty for the attributes that instrumentation adds to describe a call. */
    static Optional<FieldRole> of(String key) {
        return Arrays.stream(values()).filter(role -> role.keys.matcher(key).matches()).findFirst();
    }

    /** What a value of this attribute is called. Only Kubernetes has pods. */
    String noun(String key) {
        if (this != POD || key.contains("pod")) {
            return word();
        }
        return key.contains("host") ? "host" : "instance";
    }

    String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
