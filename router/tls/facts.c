#include "router/tls/facts.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <time.h>

#include "router/tls/pem.h"

static bool name_read(const GENERAL_NAME *name, char ret_name[TLS_FACTS_NAME_SIZE])
{
    int type;
    const ASN1_STRING *value = GENERAL_NAME_get0_value(name, &type);
    if (type != GEN_DNS && type != GEN_IPADD)
        return false;
    const unsigned char *bytes = ASN1_STRING_get0_data(value);
    int size = ASN1_STRING_length(value);
    if (type == GEN_DNS)
        return snprintf(ret_name, TLS_FACTS_NAME_SIZE, "%.*s", size, (const char *)bytes) <
               TLS_FACTS_NAME_SIZE;
    bool is_four = size == (int)sizeof(struct in_addr);
    return (is_four || size == (int)sizeof(struct in6_addr)) &&
           inet_ntop(is_four ? AF_INET : AF_INET6, bytes, ret_name, TLS_FACTS_NAME_SIZE) != NULL;
}

bool tls_facts_read(const char *cert_file, char text[TLS_TEXT_SIZE], struct tls_facts *ret_facts)
{
    STACK_OF(X509) *chain = tls_pem_certificates("the certificate", cert_file, text);
    if (chain == NULL)
        return false;
    X509 *own = sk_X509_value(chain, 0);
    struct tm expiry;
    ret_facts->expiry_s =
        ASN1_TIME_to_tm(X509_get0_notAfter(own), &expiry) == 1 ? timegm(&expiry) : 0;
    if (X509_NAME_get_text_by_NID(X509_get_issuer_name(own), NID_commonName, ret_facts->issuer,
                                  TLS_FACTS_NAME_SIZE) < 0)
        ret_facts->issuer[0] = '\0';
    GENERAL_NAMES *names = X509_get_ext_d2i(own, NID_subject_alt_name, NULL, NULL);
    size_t count = 0;
    for (int i = 0; i < sk_GENERAL_NAME_num(names) && count < TLS_FACTS_NAMES_MAX; i++)
        count += name_read(sk_GENERAL_NAME_value(names, i), ret_facts->names[count]);
    ret_facts->name_count = count;
    GENERAL_NAMES_free(names);
    tls_pem_certificates_free(chain);
    ERR_clear_error();
    return true;
}
