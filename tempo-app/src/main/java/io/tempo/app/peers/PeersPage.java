package io.tempo.app.peers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.peers.Member;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.peers.PeerLifecycle;
import io.tempo.core.peers.remote.PeerClient;
import io.tempo.core.server.StatusPage;

import java.util.Locale;

/** The page {@code /status/peers}, which lists the replicas that this one knows. */
public final class PeersPage {

    private PeersPage() {}

    public static StatusPage of(PeerLifecycle peer, PeerClient client) {
        return new StatusPage("/status/peers", "Instances", () -> json(peer.membership(), client));
    }

    private static JsonNode json(MembershipSnapshot snapshot, PeerClient client) {
        ObjectNode page = JsonNodeFactory.instance.objectNode();
        snapshot.doubt().ifPresent(doubt -> page.put("problem", doubt));
        ArrayNode instances = page.putArray("instances");
        for (MembershipSnapshot.Entry entry : snapshot.entries()) {
            Member member = entry.member();
            instances
                    .addObject()
                    .put("name", member.name())
                    .put("address", member.address())
                    .put("state", entry.state().name().toLowerCase(Locale.ROOT))
                    .put("log", member.log().name().toLowerCase(Locale.ROOT))
                    .put("version", member.version())
                    .put("silentSeconds", entry.silence().toSeconds())
                    .put("problem", client.unreachable(member).orElse(""))
                    .put("incarnation", member.id().toString());
        }
        return page;
    }
}
