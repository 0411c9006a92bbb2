package mutation;

import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;

/**
 * A removed condition, and what the tests made of it. {@code place} and {@code change} identify it
 * without line numbers, so that edits of other lines do not affect them.
 *
 * @param place {@code Class.method: text of the line}
 * @param change the position of the condition at that place, from 1, and how PIT replaced it, as in
 *     {@code 2-else}, or {@code 2-else-timeout} if its tests did not end
 * @param status as PIT reports it, such as {@code KILLED} or {@code NO_COVERAGE}
 */
record Mutant(String place, String change, int line, String status) {

    /**
     * PIT also counts a timeout and a memory error, but a paused machine or earlier mutants in the
     * same JVM can cause these.
     */
    boolean isKilled() {
        return status.equals("KILLED");
    }

    /** Reads the mutants of one class, nested classes included, in the order of its source. */
    static List<Mutant> read(Path report, ClassGroup group, String name) throws IOException {
        List<String> source = Files.readAllLines(group.source(name));
        Map<String, Integer> counts = new HashMap<>();
        List<Mutant> mutants = new ArrayList<>();
        for (Element mutation : mutations(report, group.qualifiedClass(name))) {
            int line = number(mutation, "lineNumber");
            String method =
                    text(mutation, "mutatedMethod").replaceFirst("lambda\\$(.*)\\$\\d+", "$1");
            String place = name + "." + method + ": " + source.get(line - 1).strip();
            String branch = text(mutation, "mutator").endsWith("_IF") ? "if" : "else";
            int position = counts.merge(branch + place, 1, Integer::sum);
            String status = mutation.getAttribute("status");
            String change =
                    position + "-" + branch + (status.equals("TIMED_OUT") ? "-timeout" : "");
            mutants.add(new Mutant(place, change, line, status));
        }
        return mutants;
    }

    private static List<Element> mutations(Path report, String qualifiedClass) throws IOException {
        NodeList all;
        try {
            all =
                    DocumentBuilderFactory.newInstance()
                            .newDocumentBuilder()
                            .parse(report.toFile())
                            .getElementsByTagName("mutation");
        } catch (ParserConfigurationException | SAXException e) {
            throw new IOException(report + " is malformed: " + e.getMessage(), e);
        }
        List<Element> mutations = new ArrayList<>();
        for (int i = 0; i < all.getLength(); i++) {
            Element mutation = (Element) all.item(i);
            if ((text(mutation, "mutatedClass") + "$").startsWith(qualifiedClass + "$")) {
                mutations.add(mutation);
            }
        }
        mutations.sort(
                Comparator.<Element>comparingInt(mutation -> number(mutation, "lineNumber"))
                        .thenComparing(mutation -> text(mutation, "mutatedMethod"))
                        .thenComparingInt(mutation -> number(mutation, "index")));
        return mutations;
    }

    private static String text(Element mutation, String child) {
        return mutation.getElementsByTagName(child).item(0).getTextContent();
    }

    private static int number(Element mutation, String child) {
        return Integer.parseInt(text(mutation, child));
    }
}
