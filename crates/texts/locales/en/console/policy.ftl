### The texts of crates/console/templates/policy.

## policy.html

policy-in-force-since = In force since { $time }
policy-history = History
policy-show-what-will-change = Show what will change
policy-read-only = Only administrators change the policy.
policy-this-will-change = This will change
policy-submit = Submit
policy-retroactive = A longer retention also applies to the evidence that is stored already, even if its destruction is approved, and cannot be taken back for it. A shorter one applies only to new evidence.
policy-irreversible = The shortest retention can never be lowered again.

## policy_field.html

policy-remove = Remove
policy-add-row = Add a row
