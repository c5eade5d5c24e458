"""Turns one combination into key stores and the settings that name them."""
from combinations import CIPHERS, KEYS, PASSWORDS, PROTOCOLS, TRUSTED
from harness.keys import run

# Apache ZooKeeper reads its stores for every connection, so they are made cheap to open.
FEW_ITERATIONS = {f"keystore.pkcs12.{name}IterationCount": 10 for name in ("keyPbe", "certPbe", "mac")}
JAVA_ALGORITHMS = {
    "pkcs12_legacy": {"keyProtection": "PBEWithSHA1AndDESede", "certProtection": "PBEWithSHA1AndRC2_40", "mac": "HmacPBESHA1"},
    "pkcs12_without_mac": {"mac": "NONE"},
    "pkcs12_unprotected": {"mac": "NONE", "certProtection": "NONE"},
}
ODD_CIPHERS = {"misspelled": ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA265"],
               "only_unavailable": ["TLS_ECDH_ECDSA_WITH_AES_256_GCM_SHA384", "TLS_EMPTY_RENEGOTIATION_INFO_SCSV"],
               "dhe": ["TLS_DHE_RSA_WITH_AES_256_GCM_SHA384"]}
REVOCATION = {"crl": {"crl": "true"}, "ocsp": {"ocsp": "true"}, "crl_and_ocsp": {"crl": "true", "ocsp": "true"}}


class Stores:
    def __init__(self, row, directory, certificates, apache):
        self.row, self.directory, self.certificates, self.apache = row, directory, certificates, apache
        self.password, self.spelling = PASSWORDS.get(row["password"], PASSWORDS["plain"])
        directory.mkdir(parents=True)

    def settings(self):
        """The lines for zoo.cfg, which is written in ISO 8859-1."""
        row = self.row
        keys = [self.certificates.bundle(name, *self.certificates.chain_of(name)) for name in KEYS[row["keys"]]]
        trusted = [self.certificates.path(name) for name in TRUSTED.get(row["trusted"], ["ca"])]
        key_store = self.write("keys", keys, trusted if row["trusted"] == "shared" else [])
        settings = {"keyStore.location": key_store, **self.password_lines("keyStore"), "clientAuth": row["clientAuth"]}
        if trusted:
            is_shared = row["trusted"] in ("shared", "only_keys")
            settings["trustStore.location"] = key_store if is_shared else self.write("trusted", [], trusted)
            settings |= self.password_lines("trustStore") if row["password"] != "not_for_trust_store" else {}
        if ciphers := (CIPHERS | ODD_CIPHERS)[row["ciphers"]]:
            settings["ciphersuites"] = ",".join(ciphers)
        settings |= PROTOCOLS[row["protocols"]] | REVOCATION.get(row["revocation"], {})
        prefix = "ssl.quorum." if row["port"] == "peer" else "ssl."
        return {prefix + key: value for key, value in settings.items()}

    def password_lines(self, store):
        if self.row["password"] == "wrong":
            return {f"{store}.password": "another"}
        if self.spelling == "file":
            file = self.directory / "password"
            file.write_text(self.password + "\n" if self.password else "", encoding="utf-8")
            return {f"{store}.passwordPath": file}
        text = "".join(f"\\u{ord(letter):04x}" for letter in self.password) if self.spelling == "escaped" else self.password
        return {f"{store}.password": text} if text else {}

    def write(self, name, keys, trusted):
        kind = self.row["format"]
        if kind.startswith("pem"):
            return self.write_pem(name, keys, trusted)
        path = self.directory / f"{name}.{'jks' if kind == 'jks' else 'p12'}"
        if kind != "pkcs12_of_openssl":
            algorithms = {f"keystore.pkcs12.{use}Algorithm": value for use, value in JAVA_ALGORITHMS.get(kind, {}).items()}
            self.apache.write_store(path, "JKS" if kind == "jks" else "PKCS12", self.password, FEW_ITERATIONS | algorithms, keys + trusted)
            return path
        if not keys and self.row["trusted"] != "unmarked":
            return self.write_pem(name, keys, trusted)
        source = self.directory / f"{name}.source"
        source.write_text("".join(each.read_text() for each in keys + trusted))
        run("openssl", "pkcs12", "-export", *([] if keys else ["-nokeys"]), "-in", source, "-iter", "10",
            "-passout", f"pass:{self.password}", "-out", path)
        return path

    def write_pem(self, name, keys, trusted):
        text = "".join(each.read_text() for each in keys + trusted)
        if keys and self.password:
            cipher = ["PBE-SHA1-3DES"]
            if self.row["format"] == "pem_with_des":
                cipher = ["PBE-MD5-DES", "-provider", "legacy", "-provider", "default"]
            key = run("openssl", "pkcs8", "-topk8", "-in", keys[0], "-iter", "10", "-passout", f"pass:{self.password}", "-v1", *cipher)
            text = key + text[text.index("-----BEGIN CERTIFICATE"):]
        path = self.directory / f"{name}.pem"
        path.write_text(text)
        return path
