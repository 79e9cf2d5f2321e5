# SPDX-License-Identifier: Apache-2.0
"""The public names of the C++ SDK: listed from a release's headers by clang, and checked by compiling a use of each."""

import re
import subprocess

from surface import json_values

DECLARATIONS = {"CXXRecordDecl", "ClassTemplateDecl", "FunctionDecl", "FunctionTemplateDecl", "CXXMethodDecl", "FieldDecl",
                "VarDecl", "EnumDecl", "TypeAliasDecl", "TypeAliasTemplateDecl", "ConceptDecl"}
PRIVATE_NAMESPACE = re.compile(r"detail|internal")


def names_in(node, scope, in_class):
    """Yields the names declared in a namespace or class of clang's AST. A class template's members are left out."""
    public = node.get("tagUsed") != "class"
    for child in node.get("inner", []):
        kind, name = child["kind"], child.get("name", "")
        if kind == "AccessSpecDecl":
            public = child["access"] == "public"
        elif kind == "NamespaceDecl" and not PRIVATE_NAMESPACE.search(name):
            yield from names_in(child, scope if child.get("isInline") else f"{scope}::{name}", False)
        elif kind in DECLARATIONS and public and name.isidentifier() and not child.get("isImplicit"):
            if "parentDeclContextId" in child or name == node.get("name"):  # defined out of its class; a constructor template
                continue
            yield f"{'member' if in_class else 'name'} {scope}::{name}"
            final = any(inner["kind"] == "FinalAttr" for inner in child.get("inner", []))
            if kind == "CXXRecordDecl" and not final:
                yield from names_in(child, f"{scope}::{name}", True)


def list_names(include):
    """Returns the headers, macros, names and members of the SDK that is installed in `include`."""
    headers = sorted(path.relative_to(include) for path in (include / "chronik/sdk").rglob("*.h"))
    items = {f"header {header}" for header in headers}
    for header in headers:
        items.update(f"macro {name}" for name in re.findall(r"(?m)^#define (CHRONIK_\w+)", (include / header).read_text()))
    dump = subprocess.run(["clang++-19", "-std=c++20", "-fsyntax-only", f"-I{include}", "-Xclang", "-ast-dump=json", "-Xclang",
                           "-ast-dump-filter=chronik::sdk", "-x", "c++", "-"], input=probe_source(items), text=True,
                          capture_output=True, check=True).stdout
    for node in json_values(dump):
        if node["kind"] == "NamespaceDecl" and node["name"] == "sdk":
            items.update(names_in(node, "chronik::sdk", False))
    return items


def probe_source(items):
    """Returns C++ that compiles only if every item exists and is accessible. Errors are located in a file named as the item."""
    lines = []
    for number, item in enumerate(sorted(items)):  # headers sort first
        kind, name = item.split()
        scope, _, member = name.rpartition("::")
        lines += [f'#line 1 "{item}"',
                  {"header": f"#include <{name}>",
                   "macro": f"#ifndef {name}\n#error missing\n#endif",
                   "member": f"struct Probe{number} : {scope} {{ using {scope}::{member}; }};",
                   "name": f"namespace probe{number} {{ using {name}; }}"}[kind]]
    return "\n".join(lines) + "\n"
