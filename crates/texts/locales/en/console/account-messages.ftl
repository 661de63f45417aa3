### The texts that the code writes for the screens in crates/console/templates/account.

## attempts.rs

sign-in-too-many-attempts = Too many attempts have come from this computer. Wait a minute.

## mod.rs

account-invitation-ended = This invitation was used, has expired or was cancelled. Check that the link is complete. If it is, and you have not used it, tell an administrator, and ask for a new one.
account-saved-sessions-ended = Saved. Your other sessions have ended.

## password.rs

password-wrong-length = The password needs 12 to 256 characters.
password-guessable = This password is easy to guess. Take several unrelated words.
password-mistyped = The two passwords differ.
