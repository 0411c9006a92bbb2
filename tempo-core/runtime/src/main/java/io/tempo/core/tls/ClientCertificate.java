package io.tempo.core.tls;

import com.linecorp.armeria.common.TlsKeyPair;

import java.io.IOException;
import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;

/** A client's certificate and key, which are read again for each handshake. Thread-safe. */
final class ClientCertificate extends X509ExtendedKeyManager {

    /**
     * A handshake gets the key and the certificate by separate calls, so each pair has an alias.
     */
    private record Aliased(String alias, TlsKeyPair pair) {}

    private final ReloadingPem<Aliased> files;
    private volatile Aliased current;
    private volatile Aliased previous;

    /**
     * Loads the certificate and its key.
     *
     * @param source gives the certificate, and then the key
     * @throws IOException naming the key, and the file, that cannot be used
     */
    ClientCertificate(ReloadingPem.Source source) throws IOException {
        this.files = new ReloadingPem<>(source, this::parse);
    }

    private Aliased parse(List<PemSource> pem) throws IOException {
        TlsKeyPair pair = PemSource.identity(pem.get(0), pem.get(1));
        previous = current;
        current = new Aliased(Integer.toHexString(pem.hashCode()), pair);
        return current;
    }

    private TlsKeyPair pair(String alias) {
        Aliased newest = current;
        return (newest.alias.equals(alias) ? newest : previous).pair;
    }

    @Override
    public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        Aliased newest = files.reloaded();
        String type = newest.pair.certificateChain().getFirst().getPublicKey().getAlgorithm();
        return List.of(keyTypes).contains(type) ? newest.alias : null;
    }

    @Override
    public String chooseEngineClientAlias(
            String[] keyTypes, Principal[] issuers, SSLEngine engine) {
        return chooseClientAlias(keyTypes, issuers, null);
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
        String alias = chooseClientAlias(new String[] {keyType}, issuers, null);
        return alias == null ? null : new String[] {alias};
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return pair(alias).certificateChain().toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return pair(alias).privateKey();
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
        return null;
    }

    @Override
    public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return null;
    }
}
