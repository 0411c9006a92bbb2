package io.tempo.core.server;

import com.fasterxml.jackson.databind.JsonNode;

import java.util.LinkedHashSet;
import java.util.Set;

/** Renders the JSON of a {@link StatusPage} as a plain web page. */
final class StatusPageHtml {

    private static final String STYLE =
            "body{font:14px/1.5 system-ui,sans-serif;margin:2rem;color:#222}"
                    + "table{border-collapse:collapse;margin:.5rem 0 1rem}"
                    + "td,th{border:1px solid #ccc;padding:.2rem .6rem;text-align:left;"
                    + "vertical-align:top;white-space:pre-wrap}th{background:#f3f3f3}";

    private StatusPageHtml() {}

    static String of(String title, JsonNode content) {
        StringBuilder out = new StringBuilder("<!DOCTYPE html><html lang=\"en\"><head><meta ");
        out.append("charset=\"utf-8\"><title>");
        text(out, title);
        out.append("</title><style>").append(STYLE).append("</style></head><body><h1>");
        text(out, title);
        out.append("</h1>");
        value(out, content);
        return out.append("</body></html>\n").toString();
    }

    private static void value(StringBuilder out, JsonNode value) {
        if (value.isArray() && !value.isEmpty() && value.get(0).isObject()) {
            table(out, value);
        } else if (value.isArray()) {
            String separator = "";
            for (JsonNode element : value) {
                out.append(separator);
                value(out, element);
                separator = ", ";
            }
        } else if (value.isObject()) {
            out.append("<table>");
            value.properties()
                    .forEach(
                            field -> {
                                out.append("<tr><th>");
                                text(out, field.getKey());
                                out.append("</th><td>");
                                value(out, field.getValue());
                                out.append("</td></tr>");
                            });
            out.append("</table>");
        } else if (!value.isNull() && !value.isMissingNode()) {
            text(out, value.asText());
        }
    }

    private static void table(StringBuilder out, JsonNode rows) {
        Set<String> columns = new LinkedHashSet<>();
        rows.forEach(row -> row.fieldNames().forEachRemaining(columns::add));
        out.append("<table><tr>");
        for (String column : columns) {
            out.append("<th>");
            text(out, column);
            out.append("</th>");
        }
        out.append("</tr>");
        for (JsonNode row : rows) {
            out.append("<tr>");
            for (String column : columns) {
                out.append("<td>");
                value(out, row.path(column));
                out.append("</td>");
            }
            out.append("</tr>");
        }
        out.append("</table>");
    }

    private static void text(StringBuilder out, String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '&' -> out.append("&amp;");
                case '<' -> out.append("&lt;");
                case '>' -> out.append("&gt;");
                case '"' -> out.append("&quot;");
                default -> out.append(c);
            }
        }
    }
}
