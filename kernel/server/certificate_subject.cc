// SPDX-License-Identifier: Apache-2.0
#include "kernel/server/certificate_subject.h"

#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <memory>

#include "kernel/base/ascii.h"

namespace chronik::server {
namespace {

// The keywords of RFC 2253; null for other attributes.
const char* KeywordOf(int nid) {
  switch (nid) {
    case NID_commonName: return "CN";
    case NID_localityName: return "L";
    case NID_stateOrProvinceName: return "ST";
    case NID_organizationName: return "O";
    case NID_organizationalUnitName: return "OU";
    case NID_countryName: return "C";
    case NID_streetAddress: return "STREET";
    case NID_domainComponent: return "DC";
    case NID_userId: return "UID";
    default: return nullptr;
  }
}

std::string PrintValue(const ASN1_STRING* value, unsigned long flags) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> memory(BIO_new(BIO_s_mem()), BIO_free);
  ASN1_STRING_print_ex(memory.get(), value, flags);
  char* text = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &text);
  return size > 0 ? std::string(text, static_cast<size_t>(size)) : std::string();
}

std::string PrintAttribute(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* const type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* const value = X509_NAME_ENTRY_get_data(entry);
  if (const char* const keyword = KeywordOf(OBJ_obj2nid(type))) {
    std::string attribute = std::string(keyword) + '=';
    // Java also escapes '=', and '#' anywhere; OpenSSL only a leading '#'.
    bool escaped = false;
    for (const char c : PrintValue(value, ASN1_STRFLGS_RFC2253 & ~static_cast<unsigned long>(ASN1_STRFLGS_ESC_MSB))) {
      if (!escaped && (c == '=' || c == '#')) attribute += '\\';
      attribute += c;
      escaped = !escaped && c == '\\';
    }
    return attribute;
  }
  std::array<char, 128> oid{};
  OBJ_obj2txt(oid.data(), oid.size(), type, 1);
  return oid.data() + ('=' + ToLower(PrintValue(value, ASN1_STRFLGS_DUMP_ALL | ASN1_STRFLGS_DUMP_DER)));
}

}  // namespace

std::string SubjectOf(const X509* certificate) {
  const X509_NAME* const name = X509_get_subject_name(certificate);
  std::string subject;
  for (int end = X509_NAME_entry_count(name); end > 0;) {
    // Attributes of one set keep their order, and are joined by '+'.
    const int set = X509_NAME_ENTRY_set(X509_NAME_get_entry(name, end - 1));
    int begin = end - 1;
    while (begin > 0 && X509_NAME_ENTRY_set(X509_NAME_get_entry(name, begin - 1)) == set) --begin;
    for (int i = begin; i < end; ++i)
      subject += (i > begin ? "+" : subject.empty() ? "" : ",") + PrintAttribute(X509_NAME_get_entry(name, i));
    end = begin;
  }
  return subject;
}

}  // namespace chronik::server
