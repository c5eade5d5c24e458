"""Finds code in the product that reads or writes JSON without protocol/json.

The library's own parser has no limits and takes quadratic time, and its writer throws for text that is not UTF-8.
The exempt list does not apply to this check.
"""
import re

from sources import TOP, language

PRODUCT = ("client/", "protocol/", "server/", "znode/")
MODULE = "protocol/json/"
READ = f"read JSON with json::read() or json::read_events() of {MODULE}"
WRITE = f"write JSON with json::write() of {MODULE}"

COMMENT_OR_LITERAL = re.compile(r"""//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\\n])+'""", re.DOTALL)
# Declared classes are no aliases, so their parse() or accept() is their own.
OWN_CLASS = re.compile(r"\b(?:class|struct)\s+(?:\w+::)*(\w+)\s*(?:final\s*)?(?:\{|:(?!:)(?![^{;]*(?:[Jj]son|Document)\b\s*\{))")
STATIC_CALL = re.compile(r"(\w+|[>)])\s*::\s*(?:parse|accept)\b")
ALIAS = re.compile(r"\busing\s+(\w+)\s*=\s*(?:\w+::)*(\w+)\s*;|\btypedef\s+(?:\w+::)*(\w+)\s+(\w+)\s*;")
FORBIDDEN = (
    (r"\b(?:sax_parse|json_sax|from_(?:cbor|msgpack|ubjson|bjdata|bson))\b|\bnlohmann::(?:detail|literals)\b", READ),
    (r'""_json\b', READ),
    (r"#\s*include\s*<[^>]*(?:boost/json|json_parser|rapidjson|simdjson|jsoncpp|json/json|json-c|cjson|yajl|jansson)", READ),
    # ServerView has a dump() too, for the command of that name.
    (r"(?<!\bview)(?<!\bview_)(?<!\bzookeeper)(?:\.|->)\s*dump\s*\(|\bnlohmann::to_string\b", WRITE),
)


def code_of(text):
    """Empties comments and literals, and keeps the line numbers."""
    return COMMENT_OR_LITERAL.sub(lambda found: "\n" * found[0].count("\n") + ("" if found[0][0] == "/" else '""'), text)


def json_types(codes):
    """The names of the library's two document types, and of all their aliases."""
    aliases = [(found[1] or found[4], found[2] or found[3]) for code in codes for found in ALIAS.finditer(code)]
    names = {"json", "ordered_json"}
    while added := {alias for alias, meant in aliases if meant in names} - names:
        names |= added
    return names


def misuses(code, own_classes, types):
    """Yields (position, advice)."""
    yield from ((found.start(), READ) for found in STATIC_CALL.finditer(code) if found[1] not in own_classes)
    rules = list(FORBIDDEN)
    if names := "|".join(set(re.findall(rf"\b(?:{'|'.join(types)})\b[&\s]+(\w+)", code))):
        value = rf"\s*(?:{names})\b(?![.(:])"
        rules += [(rf"[\w)]\s+>>{value}|\b(?:{names})\s*<<", READ), (rf"<<{value}|\bto_string\({value}", WRITE)]
        rules += [(rf"\b(?:{names})\.(?:parse|accept)\(", READ)]
    for pattern, advice in rules:
        yield from ((found.start(), advice) for found in re.finditer(pattern, code))


def findings(project, files, top=TOP):
    """Checks those of `files` that belong to the product. `project` lists all files. Returns "" if they pass."""
    codes = {path: code_of((top / path).read_text(errors="replace"))
             for path in project if path.startswith(PRODUCT) and language(path, top) == "c++"}
    types = json_types(codes.values())
    own_classes = {name for code in codes.values() for name in OWN_CLASS.findall(code)} - types
    report = []
    for path in files:
        if path in codes and not path.startswith(MODULE):
            lines = {(1 + codes[path].count("\n", 0, at), advice) for at, advice in misuses(codes[path], own_classes, types)}
            report += [f"{path}:{line}: {advice}\n" for line, advice in sorted(lines)]
    return "".join(report)
