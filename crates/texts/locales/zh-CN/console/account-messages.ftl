### The texts that the code writes for the screens in crates/console/templates/account.

## attempts.rs

sign-in-too-many-attempts = 此计算机尝试次数过多，请一分钟后再试。

## mod.rs

account-invitation-ended = 此邀请已被使用、已过期或已被取消。请先核对链接是否完整。如果链接完整且不是您本人使用的，请告知管理员并索取新的邀请。
account-saved-sessions-ended = 已保存，您的其他会话已退出。

## password.rs

password-wrong-length = 密码须为 12 至 256 个字符。
password-guessable = 此密码太容易被猜到，建议使用几个互不相关的词。
password-mistyped = 两次输入的密码不一致。
