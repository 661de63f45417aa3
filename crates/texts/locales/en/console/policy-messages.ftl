### The texts that the code writes for the screens in crates/console/templates/policy.

## fields.rs

policy-quota-station = Station (* for each other one)
policy-classification-days = Days of retention (0: by kind)
policy-case-types-none-all = Case types (none: all)
policy-provider-address = Address of the provider (empty: off)
policy-kind-days = { $kind } (days)

## mod.rs

policy-retention-and-destruction = Retention and destruction
policy-access-and-holds = Access and holds
policy-uploads = Uploads
policy-case-files = Case files
policy-supervision-and-time-zone = Supervision and time zone
policy-safeguards-and-features = Safeguards and features
policy-single-sign-on = Single sign-on
policy-value-before = Until now: { $value }
policy-value-after = New: { $value }
policy-other = Other
policy-unchanged = You have not changed anything yet.
