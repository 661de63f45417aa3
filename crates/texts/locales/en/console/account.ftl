### The texts of crates/console/templates/account.

## account.html

account-passkeys = Passkeys
account-passkey-added = Added { $time }
account-passkey-used = Last used { $time }
account-remove-passkey = Remove the passkey
account-no-passkey = You have no passkey.
account-add-passkey = Add a passkey
account-password-and-authenticator-app = Password and authenticator app
account-change-password = Change the password
account-change-password-and-app = Change password and app
account-remove-password = Remove the password
account-password-hint = With a password, you can also sign in where you have no passkey.
account-set-password = Set a password
account-no-credentials = You have no password or passkey. Ask an administrator for an invitation to set one up.
account-confirm-with = Confirm that it is you with
account-with-passkey = a passkey that you have
account-with-password = your password
account-current-password = Current password
account-current-code = A new code from your current app

## credentials.html

credentials-passkey-failed = The passkey was cancelled, or this browser cannot use one here. Try again, or use a password. Passkeys work only if the browser trusts the certificate of this server.
credentials-passkey-exists = This device has one of your passkeys already.
credentials-new-password = New password (at least 12 characters)
credentials-repeat-new-password = Repeat the new password
credentials-qr-code = QR code for the authenticator app
credentials-scan-hint = Scan this code with an authenticator app on your phone, or type this key into the app:
credentials-new-code = The 6-digit code that the app now shows
credentials-no-passkeys = Passkeys are not available in this browser or at an IP address.

## invitation.html

invitation-title = Set up your account
invitation-untrusted = Install the certificate of this server first. Without it, this browser offers no passkeys and cannot verify videos. Your link stays valid meanwhile.
invitation-how-to-install-it = How to install it
invitation-first-administrator = You will be the first administrator of this server.
invitation-invited = This invitation is for { $name }
invitation-user-name = User name for signing in, without spaces
invitation-user-name-hint = Without spaces, such as wang.fei
invitation-create-passkey = Create a passkey
invitation-passkey-hint = Sign in with a fingerprint, your face or a PIN. On a shared computer, save it on your phone or security key.
invitation-use-password = Use a password
invitation-password-hint = This works on every computer. You also need an authenticator app on your phone.
invitation-set-up-account = Set up the account
invitation-tell-check-code = One step is left: a second administrator must confirm that this is you. Tell that administrator this check code, in person or by telephone.
invitation-inviter = The one who invited you cannot confirm it: { $name }
invitation-afterwards = Afterwards, sign in with the user name { $name }
invitation-go-to-sign-in = Go to the sign-in
invitation-trust = Trust the certificate of this server

## sign_in.html

sign-in-failed = The sign-in was not completed. Try again.
sign-in-current = This browser is signed in as { $name }.
sign-in-continue = Continue as this person
sign-in-with-new-link = Sign in with the new link
sign-in-signing-in = Signing in…
sign-in-with-agency = Sign in with your agency account
sign-in-with-passkey = Sign in with a passkey
sign-in-or = or
sign-in-password = Password
sign-in-code = 6-digit code from your authenticator app
sign-in-shared-computer = On a shared computer, do not let the browser save your password, and sign out when you leave.
sign-in-trouble = I cannot sign in
sign-in-ask-for-invitation = If you are new, or have lost your password, phone or passkey, ask an administrator for an invitation.
sign-in-await-approval = If enrolling has shown you a check code, you can sign in when the second administrator has approved with it.
sign-in-trust-hint = If the browser warns about this server, trust its certificate.
sign-in-link-hint = People with a certificate can also use a sign-in link, which works once.

## trust.html

trust-accepted = This browser accepts the server, and can verify videos.
trust-untrusted = This browser does not trust the server yet. It warns, offers no passkeys, and cannot verify videos.
trust-cannot-verify = This browser cannot verify videos. The certificate may be missing, or this may be a private window.
trust-nothing-to-download = This console uses no certificate that Custos has made, so there is nothing to download. If your browser warns, ask your administrator.
trust-download-step = Download it, and compare its fingerprint
trust-download-certificate = Download the certificate
trust-fingerprint-hint = The server printed the SHA-256 fingerprint when it was installed, and your administrator has it. The downloaded certificate must have the same. If it differs, stop: somebody may be imitating the server.
trust-install-step = Install it
trust-windows-steps =
    Open the downloaded file, and choose Install Certificate.
    On a shared computer choose Local Machine, otherwise Current User.
    Choose “Place all certificates in the following store”, Browse, and Trusted Root Certification Authorities.
    Choose Finish. Windows shows only the SHA-1 fingerprint; “certutil -hashfile custos-ca.crt SHA256” prints the other.
trust-mac-steps =
    Open the downloaded file, and add it to the System keychain.
    In Keychain Access, open the new certificate. Its fingerprints are at the end.
    Under Trust, choose Always Trust, and close the window.
trust-linux = Linux, Kylin and UOS, with Chrome or a browser based on it
trust-linux-steps =
    In the settings of the browser, open Privacy and security › Security › Manage certificates.
    Open Authorities, or in newer versions Local certificates › Installed by you.
    Import the file as a trusted certificate that identifies websites.
trust-firefox = Firefox on any computer
trust-firefox-steps =
    Open Settings › Privacy & Security › View Certificates › Authorities.
    Import the file. View shows its fingerprints.
    Select “Trust this CA to identify websites”.
trust-android = Android and HarmonyOS
trust-android-steps =
    In the settings, search for “CA certificate”. It is usually under Security › Encryption & credentials.
    Confirm the warning, and choose the downloaded file.
trust-iphone = iPhone and iPad
trust-iphone-steps =
    Download the file with Safari, and allow the profile.
    Install it under Settings › General › VPN & Device Management.
    Turn it on under Settings › General › About › Certificate Trust Settings.
trust-restart-step = Start the browser again
trust-restart-hint = Close all its windows, and open Custos or your invitation again. If the warning stays, check that the address is the one that you were given, and that the clock of this computer is right.
trust-continue-to-custos = Continue to Custos
