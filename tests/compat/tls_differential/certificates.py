"""The CAs, server keys and client certificates of the comparison, and the HTTP server that publishes what is revoked."""
import functools
import ssl
import subprocess
import time

from harness.keys import run
from harness.revoking import DAY, Teller

CA = "basicConstraints=critical,CA:true"
PAST, FUTURE = (-60, -5), (5, 60)
# The issuers that a client sends along. A client without a certificate is "anonymous".
SENT_CHAINS = {"with_chain": ["intermediate"], "with_root": ["intermediate", "ca"], "other_team": ["company"],
               "of_expired_intermediate": ["expired_intermediate"], "of_revoked_intermediate": ["revoked_intermediate"],
               "of_server_only_intermediate": ["server_only_intermediate"], "of_leaf": ["plain"],
               "without_policy": ["policy_intermediate"], "outside_constraints": ["constrained_intermediate"]}
ODD_CAS = ["expired_ca", "version_1_ca", "unmarked_ca", "brainpool_ca"]


def key_options(key):
    kind, _, parameter = key.partition(":")
    return ["-newkey", "ec", "-pkeyopt", f"ec_paramgen_curve:{parameter}"] if kind == "ec" else ["-newkey", key]


@functools.cache
def machine_ciphers():
    """The suites of the OpenSSL that Paddock uses. Python may bring another build, with suites that Paddock cannot have."""
    return subprocess.check_output(["openssl", "ciphers", "ALL:!aNULL:@SECLEVEL=0"], text=True).strip()


class Certificates:
    """Each certificate is NAME.crt and NAME.key. "company" issues the servers' certificates, and "ca" most clients'."""

    def __init__(self, directory, port):
        self.directory = directory
        self.url = f"http://127.0.0.1:{port}"
        self.issuers = {}
        self.clients = ["anonymous"]
        directory.mkdir(parents=True)
        self.issue_authorities()
        self.issue_servers()
        self.issue_clients()
        self.teller = Teller(port)
        self.publish()

    def path(self, name, kind="crt"):
        return self.directory / f"{name}.{kind}"

    def bundle(self, name, *issuers):
        """A PEM file with the key, its certificate and those issuers."""
        parts = [self.path(name, "key"), *map(self.path, (name, *issuers))]
        path = self.path("+".join((name, *issuers)), "pem")
        path.write_text("".join(part.read_text() for part in parts))
        return path

    def chain_of(self, name):
        issuer = self.issuers[name]
        return [issuer, *self.chain_of(issuer)] if issuer else []

    def authority(self, name):
        """The arguments of `openssl ca` that act as this issuer."""
        config = self.path(name, "conf")
        if not config.exists():
            self.path(name, "index").touch()
            config.write_text(f"[ca]\ndefault_ca=own\n[own]\ndatabase={self.path(name, 'index')}\nrand_serial=yes\n"
                              f"new_certs_dir={self.directory}\npolicy=any\ndefault_md=sha256\n[any]\ncommonName=supplied\n")
        return ["openssl", "ca", "-batch", "-config", config, "-keyfile", self.path(name, "key"), "-cert", self.path(name)]

    def issue(self, name, issuer, *extensions, days=(-1, 90), key="ec:P-256", digest="sha256"):
        """Without an issuer, the certificate signs itself."""
        self.issuers[name] = issuer
        request = self.path(name, "request")
        run("openssl", "req", "-new", *key_options(key), "-nodes", "-keyout", self.path(name, "key"), "-out", request,
            "-subj", f"/CN={name}")
        self.path(name, "ext").write_text("\n".join(extensions))
        start, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + day * DAY)) for day in days)
        run(*self.authority(issuer or name), *([] if issuer else ["-selfsign"]), "-notext", "-in", request, "-out", self.path(name),
            "-startdate", start, "-enddate", end, "-md", digest, *(["-extfile", self.path(name, "ext")] if extensions else []))

    def crl(self, issuer):
        return f"crlDistributionPoints=URI:{self.url}/crl-{issuer}"

    def ocsp(self, issuer):
        return f"authorityInfoAccess=OCSP;URI:{self.url}/ocsp-{issuer}"

    def issue_authorities(self):
        for name in "company", "system":
            self.issue(name, None, CA)
        self.issue("ca", None, CA, key="rsa:2048")
        self.issue("company_intermediate", "company", CA)
        self.issue("intermediate", "ca", CA, self.crl("ca"))
        self.issue("revoked_intermediate", "ca", CA, self.crl("ca"))
        self.issue("expired_intermediate", "ca", CA, days=PAST)
        self.issue("server_only_intermediate", "ca", CA, "extendedKeyUsage=serverAuth")
        self.issue("policy_intermediate", "ca", CA, "policyConstraints=requireExplicitPolicy:0")
        self.issue("constrained_intermediate", "ca", CA, "nameConstraints=critical,excluded;IP:127.0.0.0/255.0.0.0")
        self.issue("expired_ca", None, CA, days=PAST)
        self.issue("version_1_ca", None)
        self.issue("unmarked_ca", None, "keyUsage=keyCertSign")
        self.issue("brainpool_ca", None, CA, key="ec:brainpoolP256r1")

    def issue_servers(self):
        def issue(name, *extensions, issuer="company", **options):
            self.issue(name, issuer, "subjectAltName=IP:127.0.0.1", *extensions, **options)
        issue("server_ec")
        issue("server_rsa", key="rsa:2048")
        issue("server_chain", issuer="company_intermediate", key="rsa:2048")
        issue("server_expired", days=PAST)
        issue("server_future", days=FUTURE)
        issue("server_for_clients", "extendedKeyUsage=clientAuth", key="rsa:2048")
        issue("server_for_servers", "extendedKeyUsage=serverAuth", key="rsa:2048")

    def issue_clients(self):
        def issue(name, *extensions, issuer="ca", host="127.0.0.1", **options):
            self.issue(name, issuer, f"subjectAltName=IP:{host}", *extensions, **options)
            self.clients.append(name)
        listed = self.crl("ca")
        issue("good", listed, self.ocsp("ca"))
        issue("plain")
        issue("pinned", issuer=None)
        issue("pinned_expired", days=PAST)
        issue("self_signed", issuer=None)
        issue("other_team", issuer="company")
        issue("of_system", issuer="system")
        issue("other_host", listed, host="127.0.0.9")
        issue("expired", listed, days=PAST)
        issue("not_yet_valid", listed, days=FUTURE)
        issue("revoked", listed, self.ocsp("ca"))
        issue("revoked_by_crl", listed)
        issue("revoked_by_ocsp", self.ocsp("ca"))
        issue("only_ocsp", self.ocsp("ca"))
        issue("source_is_down", self.crl("missing"), self.ocsp("missing"))
        issue("for_servers", listed, "extendedKeyUsage=serverAuth")
        issue("for_any_purpose", listed, "extendedKeyUsage=anyExtendedKeyUsage")
        issue("for_key_agreement", listed, "keyUsage=keyAgreement")
        issue("for_netscape_servers", listed, "nsCertType=server")
        issue("unknown_extension", listed, "1.2.3.4=critical,ASN1:NULL")
        issue("rsa_1024", listed, key="rsa:1024")
        issue("ed25519", listed, key="ed25519")
        issue("sha1", listed, digest="sha1")
        issue("md5", listed, digest="md5")
        for name in "with_chain", "with_root", "without_chain":
            issue(name, self.crl("intermediate"), issuer="intermediate")
        for name, (issuer, *_) in SENT_CHAINS.items():
            if name not in self.clients:
                issue(name, self.crl(issuer), issuer=issuer)
        for issuer in ODD_CAS:
            issue(f"of_{issuer}", issuer=issuer)
        self.clients.append("server_ec")

    def publish(self):
        for name in "revoked", "revoked_by_crl", "revoked_by_ocsp", "revoked_intermediate":
            run(*self.authority("ca"), "-revoke", self.path(name))
        for issuer in "ca", "intermediate", "revoked_intermediate":
            text, binary = self.path(issuer, "crl"), self.path(issuer, "der")
            run(*self.authority(issuer), "-gencrl", "-crldays", "1", "-out", text)
            run("openssl", "crl", "-in", text, "-outform", "DER", "-out", binary)
            self.teller.pages[f"/crl-{issuer}"] = lambda _, binary=binary: binary.read_bytes()
        self.teller.pages["/ocsp-ca"] = functools.cache(self.ocsp_response)

    def ocsp_response(self, request):
        asked, response = self.path("ocsp", "request"), self.path("ocsp", "response")
        asked.write_bytes(request)
        run("openssl", "ocsp", "-index", self.path("ca", "index"), "-CA", self.path("ca"), "-rsigner", self.path("ca"),
            "-rkey", self.path("ca", "key"), "-reqin", asked, "-respout", response, "-ndays", "1")
        return response.read_bytes()

    def client_context(self, name, offer):
        """It verifies the server as a real client does, but presents any certificate, however weak."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.path("company"))
        context.set_ciphers(f"{machine_ciphers()}:@SECLEVEL=0")
        if offer != "both":
            context.minimum_version = context.maximum_version = {"1.2": ssl.TLSVersion.TLSv1_2, "1.3": ssl.TLSVersion.TLSv1_3}[offer]
        if name != "anonymous":
            context.load_cert_chain(self.bundle(name, *SENT_CHAINS.get(name, ())))
        return context
