/*
 * admin/install/rotate/certificates -- replaces the profile's CA and the routers' certificate. Meanwhile the profile's
 * ca.crt has both CAs, and the first one belongs to ca.key. A certificate of the operator's own CA stays.
 *
 * The functions that return an int return 0, or 1 after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_INSTALL_ROTATE_CERTIFICATES_H
#define TORC_ADMIN_INSTALL_ROTATE_CERTIFICATES_H

#include "admin/install/rotate/rotation.h"

/* Makes the new CA, and adds it to ca.crt. */
int admin_certificates_add(const struct admin_rotate *rotation);
/* Whether that has made a CA. */
bool admin_certificates_rotate(const struct admin_rotate *rotation);
/* Has the new CA issue a certificate with the names of the old one, and writes the invites. */
int admin_certificates_switch(const struct admin_rotate *rotation);
/* Waits for the routers that serve with another certificate than the profile's. */
int admin_certificates_check(struct admin_rotate *rotation);
/* Waits if the profile may be an old copy, whose ca.crt would give the clients a retired CA again. */
int admin_certificates_check_profile(struct admin_rotate *rotation);
/* Takes the old CA out of ca.crt. */
int admin_certificates_retire(const struct admin_rotate *rotation);

#endif /* TORC_ADMIN_INSTALL_ROTATE_CERTIFICATES_H */
