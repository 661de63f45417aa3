### The texts of crates/console/templates/account.

## account.html

account-passkeys = 通行密钥
account-passkey-added = 添加于 { $time }
account-passkey-used = 最近使用 { $time }
account-remove-passkey = 删除通行密钥
account-no-passkey = 您还没有通行密钥。
account-add-passkey = 添加通行密钥
account-password-and-authenticator-app = 密码与身份验证器
account-change-password = 修改密码
account-change-password-and-app = 更换密码和身份验证器
account-remove-password = 删除密码
account-password-hint = 设置密码后，在无法使用通行密钥的计算机上也能登录。
account-set-password = 设置密码
account-no-credentials = 您还没有密码或通行密钥。如需设置，请向管理员索取邀请。
account-confirm-with = 验证身份的方式
account-with-passkey = 现有的通行密钥
account-with-password = 现有的密码
account-current-password = 当前密码
account-current-code = 现用身份验证器中新的动态口令

## credentials.html

credentials-passkey-failed = 通行密钥操作已取消，或此浏览器无法使用通行密钥。请重试或改用密码。浏览器须先信任本服务器的证书，才能使用通行密钥。
credentials-passkey-exists = 此设备上已有您的通行密钥。
credentials-new-password = 新密码（至少 12 个字符）
credentials-repeat-new-password = 再次输入新密码
credentials-qr-code = 供身份验证器扫描的二维码
credentials-scan-hint = 请用手机上的身份验证器（动态口令）应用扫描二维码，或在应用中输入以下密钥：
credentials-new-code = 应用现在显示的 6 位动态口令
credentials-no-passkeys = 此浏览器不支持通行密钥，或当前通过 IP 地址访问，无法使用通行密钥。

## invitation.html

invitation-title = 设置您的账号
invitation-untrusted = 请先安装本服务器的证书，否则此浏览器不能使用通行密钥，也不能校验视频。安装期间邀请链接仍然有效。
invitation-how-to-install-it = 安装方法
invitation-first-administrator = 您将成为本服务器的首位管理员。
invitation-invited = 受邀人： { $name }
invitation-user-name = 登录用户名（不含空格）
invitation-user-name-hint = 不含空格，例如姓名的拼音
invitation-create-passkey = 创建通行密钥
invitation-passkey-hint = 凭指纹、人脸或设备解锁码登录。在公用计算机上，请将其保存到自己的手机或安全密钥中。
invitation-use-password = 使用密码
invitation-password-hint = 可在任何计算机上使用，还需要手机上的身份验证器应用。
invitation-set-up-account = 完成设置
invitation-tell-check-code = 还差一步：须由另一位管理员确认是您本人。请当面或通过电话把以下校验码告诉该管理员。
invitation-inviter = 邀请您的管理员不能确认： { $name }
invitation-afterwards = 确认后即可登录，您的用户名是 { $name }
invitation-go-to-sign-in = 前往登录
invitation-trust = 信任本服务器的证书

## sign_in.html

sign-in-failed = 登录未完成，请重试。
sign-in-current = 此浏览器当前的登录身份是 { $name }.
sign-in-continue = 以此身份继续
sign-in-with-new-link = 用新链接登录
sign-in-signing-in = 正在登录…
sign-in-with-agency = 使用单位账号登录
sign-in-with-passkey = 使用通行密钥登录
sign-in-or = 或
sign-in-password = 密码
sign-in-code = 身份验证器中的 6 位动态口令
sign-in-shared-computer = 在公用计算机上，请勿让浏览器保存密码，离开时请退出登录。
sign-in-trouble = 无法登录？
sign-in-ask-for-invitation = 如果您是新用户，或忘记了密码、丢失了手机或通行密钥，请向管理员索取邀请。
sign-in-await-approval = 如果接受邀请后显示了校验码，须等另一位管理员凭此校验码批准后才能登录。
sign-in-trust-hint = 如果浏览器提示连接不安全，请先信任本服务器的证书。
sign-in-link-hint = 持有证书的人员也可以使用一次性登录链接。

## trust.html

trust-accepted = 此浏览器已接受本服务器，可以校验视频。
trust-untrusted = 此浏览器尚未信任本服务器，因此会发出警告，且不能使用通行密钥、不能校验视频。
trust-cannot-verify = 此浏览器无法校验视频，可能是未安装证书或正在使用无痕窗口。
trust-nothing-to-download = 本系统未使用 Custos 自行签发的证书，无需下载。如果浏览器发出警告，请联系管理员。
trust-download-step = 下载证书并核对指纹
trust-download-certificate = 下载证书
trust-fingerprint-hint = 服务器安装时显示过 SHA-256 指纹，可向管理员索取。下载的证书必须与之一致；如不一致，请停止操作，可能有人冒充服务器。
trust-install-step = 安装证书
trust-windows-steps =
    打开下载的文件，点击“安装证书”。
    多人共用的计算机选“本地计算机”，否则选“当前用户”。
    选择“将所有的证书都放入下列存储”，点击“浏览”，选择“受信任的根证书颁发机构”。
    点击“完成”。Windows 只显示 SHA-1 指纹；另一个可用“certutil -hashfile custos-ca.crt SHA256”查看。
trust-mac-steps =
    打开下载的文件，将其添加到“系统”钥匙串。
    在“钥匙串访问”中打开该证书，指纹位于末尾。
    在“信任”中选择“始终信任”，然后关闭窗口。
trust-linux = Linux、麒麟、统信（Chrome 及同内核浏览器）
trust-linux-steps =
    在浏览器设置中打开“隐私和安全 › 安全 › 管理证书”。
    打开“授权机构”；较新版本为“本地证书 › 由您安装”。
    将文件导入为可信证书，并允许其标识网站身份。
trust-firefox = Firefox（各系统通用）
trust-firefox-steps =
    打开“设置 › 隐私与安全 › 查看证书 › 证书颁发机构”。
    导入文件，点击“查看”可核对指纹。
    勾选“信任由此证书颁发机构来标识网站”。
trust-android = 安卓、鸿蒙
trust-android-steps =
    在系统设置中搜索“CA 证书”，通常位于“安全 › 加密与凭据”。
    确认提示后，选择下载的文件。
trust-iphone = iPhone、iPad
trust-iphone-steps =
    用 Safari 下载文件，并允许下载描述文件。
    在“设置 › 通用 › VPN 与设备管理”中安装。
    在“设置 › 通用 › 关于本机 › 证书信任设置”中开启完全信任。
trust-restart-step = 重新启动浏览器
trust-restart-hint = 关闭浏览器的所有窗口，再重新打开 Custos 或邀请链接。如果仍有警告，请检查网址是否与管理员提供的一致，以及本机时间是否正确。
trust-continue-to-custos = 进入 Custos
