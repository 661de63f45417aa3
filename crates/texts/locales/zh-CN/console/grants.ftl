### The texts of crates/console/templates/grants.

## Several screens

grant-number = 编号
grant-covers = 内容
grant-until-time = 有效期至 { $time }
grant-code = 提取码
share-title = 分享的记录

## grant.html

grant-title = 调阅申请 { $ids }
grant-recipient-package = 1. 交给接收人的证据包
grant-court-package = 1. 提交法院用的证据包
grant-recipient-package-hint = 一个压缩包，内含脱敏副本、未提供内容清单、来源证明和核验工具。
grant-court-package-hint = 一个压缩包，内含证据、保管记录、封面、核验工具和使用说明。
grant-combine = 您同时申请的还有其他证据，可合并为一个证据包
grant-download-package = 下载证据包
grant-item-count = 证据数： { $count }
grant-key-file = 2. 公钥文件
grant-key-file-hint = 法院核验证据包时需要它。请通过公函等其他途径另行提供，各证据包通用。
grant-download-key-file = 下载公钥文件
grant-fingerprint = 公钥文件指纹（SHA-256）
grant-waits-for-copy = 批准后，申请人可在本页下载文件或证据包。
grant-save-choice = 保存选择
grant-no-evidence = 其中没有您有权查看的证据。
grant-size = 大小
grant-not-in-package = 不在证据包内

## grant_parts.html

grant-download-file = 下载文件
grant-covered-case = 案件 { $case }
grant-clip = 片段 { $interval }
grant-longer-than-marked = 长于标记的范围 { $interval }
grant-classification = 密级：{ $level }
grant-only-redacted = 仅限脱敏后提供 { $part }
grant-byte-range = 字节 { $first }–{ $last }
grant-waits-for-unit-head = 等待部门负责人审批
grant-void-hint = 须重新申请。
grant-suspended-hint = 等待部门负责人重新批准
grant-link-hint = 请打开其中的证据以生成链接。
grant-check-and-release = 复核放行
grant-go-on-redacting = 继续脱敏
grant-redact-first = 先脱敏
grant-deny = 驳回
grant-approve-again = 重新批准
grant-package = 证据包
grant-record-arrival = 登记收到时间
grant-revoke = 撤销调阅
grant-apply-to-export = 申请导出
grant-apply-title = 申请调阅或导出
grant-apply = 提交申请
grant-apply-hint = 申请由部门负责人审批。复制申请获批后，可在“调阅”中下载文件，或下载提交法院用的证据包。
grant-access = 调阅方式
grant-until = 有效期至
grant-approve-application = 批准申请
grant-valid-until = 有效期至
grant-uses-hint = 每查阅或复制一份证据，计为一次；接收人每输入一次提取码，也计为一次。
grant-approve-again-hint = 原有链接将恢复使用，有效期和可使用次数不变。证据包如需附带备注，请在该授权的页面重新勾选。
grant-record-arrival-of-application = 登记收到申请的时间
grant-arrival-hint = 答复期限自此时起算。
grant-arrived = 收到时间
grant-deny-application = 驳回申请
grant-revoke-grant = 撤销调阅
grant-revoke-submit = 撤销
grant-revoke-hint = 相关链接将立即失效。
grant-link-for-recipient = 发给接收人的链接
grant-send-link-hint = 请通过不同渠道分别发送链接和提取码，例如邮件和电话。它们只显示这一次。

## grants.html

grants-title = 调阅
grants-waiting-for-your-decision = 等待您审批
grants-suspended = 已暂停，等待您重新批准
grants-approve-all-again = 全部重新批准
grants-your-grants-and-shares = 您的调阅申请与分享
grants-empty = 暂无。如需申请调阅、导出证据或分享片段，请打开相应的证据或案件。
grants-your-links = 您的链接
grants-open-evidence = 查看证据
grants-blocked-by-wrong-codes = 提取码错误次数过多，已锁定
grants-without-code = 无需提取码
grants-opened = 已打开
grants-not-opened-yet = 尚未打开
grants-revoke-link = 撤销链接
grants-grants-of-others = 其他人的调阅申请
grants-older-grants = 更早的调阅申请

## package_parts.html

package-contents-not-upgraded = 在所有服务器完成升级之前，证据包会包含全部备注，并列出其他接收人。
package-contents-notes = 随证据包提供的备注
package-contents-notes-hint = 接收人能看到您勾选的备注；未勾选的和此后新写的备注不对外提供。证据说明、评查意见和保管记录中的理由会随证据包提供。
package-contents-more-notes = 其余备注未列出，也不对外提供。
package-contents-incomplete = 本证据包不是本案的全部证据。未予提供的证据数：{ $count }
package-contents-incomplete-hint = 这些证据超出您的涉密权限或本次授权的范围，或尚未归入本案。接收人会看到这个数量。如需全案证据，请先全部归入案件，再由有相应权限的人员重新申请。
package-contents-no-notes = 证据包不含备注。如需随附备注，须由审批人在本页勾选。
package-contents-included-notes = 审批人同意随附以下备注，接收人可以看到：

## share.html

share-redacted = 这是脱敏副本。
share-redacted-hint = 清单所列内容已作遮挡或消音，并经第二人复核。原始记录由提供单位封存，未作改动。
share-starts-at = 开始于
share-shared-part = 分享的片段
share-part-of-original = { $interval } （原始记录中的位置）
share-opening-recorded = 本链接被打开的情况已记录在案。

## share_code.html

share-code-title = 有人向您分享了一份记录
share-code-title-with-agency = { $agency }向您分享了一份记录
share-code-enter = 请输入另行发给您的提取码。
share-code-hint = 每次输入都会连同网络地址记录在案，并计为使用一次；12 小时内或关闭浏览器前无须再次输入。
share-code-wrong = 提取码不正确。输错十次后，链接将失效。
