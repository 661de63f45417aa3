//! Tells why the groups in an ID token do not fit the policy, in terms of the common providers.
//!
//! Gateways add these texts to a rejection. `apply` must not use them, because every member must
//! produce the same rejection in every release.

use custos_core::{Rejection, RejectionDetail, Role};

use super::{Claims, texts};

const GROUPS_SHOWN_MAX: usize = 5;

impl Claims<'_> {
    /// Adds the cause and the remedy to a rejection, if it is about the groups of this token.
    pub fn explain(&self, role: Role, rejection: &mut Rejection) {
        if rejection.detail.as_deref() == Some(&RejectionDetail::GroupNotMapped) {
            rejection.reason = format!("{}: {}", rejection.reason, self.advice(role));
        }
    }

    fn advice(&self, role: Role) -> String {
        let (claims, name) = (&self.claims, self.policy.role_claim.as_str());
        if !claims["_claim_names"][name].is_null()
            || name == "groups" && claims["hasgroups"] == true
        {
            return "the provider has left the groups out because there are too many (group \
                    overage); use app roles, or send only the groups assigned to the application"
                .to_owned();
        }
        let is_nested = !name.split('.').fold(claims, |parent, it| &parent[it]).is_null();
        if claims[name].is_object() || claims[name].is_null() && is_nested {
            return "the claim is nested; make the provider send the list as a claim whose name \
                    has no dot"
                .to_owned();
        }
        let groups = texts(&claims[name]);
        if groups.is_empty() {
            return "the claim is missing or empty; the person is in no group, or the provider \
                    does not add the claim to the ID token"
                .to_owned();
        }
        let last_part = |path: &str| path.rsplit('/').next().map(str::to_lowercase);
        for mapped in self.policy.roles.iter().filter(|it| it.role == role).map(|it| &it.group) {
            if let Some(sent) = groups.iter().find(|it| last_part(it) == last_part(mapped)) {
                return format!(
                    "the provider sends `{sent:.100}`, but the policy has `{mapped}`; the names \
                     must be equal, including a path"
                );
            }
        }
        let shown = groups.iter().take(GROUPS_SHOWN_MAX).map(|it| format!("`{it:.60}`"));
        let more = if groups.len() > GROUPS_SHOWN_MAX { " and more" } else { "" };
        format!("the provider sends {}{more}", shown.collect::<Vec<_>>().join(", "))
    }
}
