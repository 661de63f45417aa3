### The texts of crates/console/templates/retention.

## Several screens

holds-title = 保全
hold-release = 解除

## certificate.html

destruction-numbered-title = 证据销毁证明 { $id }
destruction-back-to-disposition = 返回销毁申请
destruction-title = 证据销毁证明
destruction-statement = 下列证据保存期已届满，且未被保全。经两人批准、宽限期满后，其内容及密钥已从系统中删除。特此证明。
destruction-items = 销毁数量
destruction-totals = { $count } 份，共 { $size }
destruction-completed = 完成时间
destruction-not-destroyed = 未销毁
destruction-excluded = { $count } 份，因被保全或保存期延长
destruction-incomplete = 本证明不完整。该申请中另有密级高于您权限的证据未列出，份数： { $count }
destruction-proposal-and-approvals = 申请与审批
destruction-signer-part = 事项
destruction-name = 姓名
destruction-reason = 理由或意见
destruction-signature = 签名
destruction-proposed = 申请
destruction-approved = 批准
destruction-destroyed-evidence = 销毁清单
destruction-row-number = 序号
destruction-log-entry = 保管记录序号 { $index }
destruction-retention-ended = 保存期届满于
destruction-remains = 保管记录继续保留。本证明不涉及此前已制作的副本。备份中可能仍存有加密后的密钥，最迟保留至 { $time }
destruction-seal = { $agency }（盖章）

## disposition.html

disposition-title = 销毁申请 { $id }
disposition-certificate = 销毁证明
disposition-proposal = 申请
disposition-needs-approvals = 须经部门负责人和审计员分别批准，他们会在“审批”中看到本申请。
disposition-cancelled = 已取消
disposition-destruction = 销毁
disposition-grace-ends = 宽限期截止： { $time }
disposition-grace-hint = 宽限期满后由系统自动销毁。如需保留其中某份证据，请在此之前对其设置保全。
disposition-destroyed-count = 已销毁： { $count }/{ $total }
disposition-executing-hint = 如长时间未完成，可能有磁盘无法连接或数据被存储桶锁定，请告知管理员。
disposition-end-of-retention = 到期时间
disposition-sealed-at = 封存于 { $time }
disposition-withheld = 另有密级高于您权限的证据未列出，份数： { $count }
disposition-approve-warning = 证据销毁后无法恢复。

## disposition_parts.html

disposition-cancel-destruction = 取消销毁
disposition-cancel-hint = 本申请中的证据全部保留，以后可以重新申请销毁。
disposition-own-proposals = 我最近的销毁申请

## dispositions.html

dispositions-title = 销毁
dispositions-expiring-evidence = 查看到期证据
dispositions-intro = 保管员对到期证据提出销毁申请，部门负责人和审计员分别批准。宽限期满后系统自动销毁，随后可打印销毁证明。

## expiring.html

expiring-title = 到期证据
expiring-dispositions-and-certificates = 销毁申请与证明
expiring-intro = 证据到期后不会自动删除，须经申请和两人批准才能销毁。已被保全或已申请销毁的证据不在此列。
expiring-expired = 已到期
expiring-empty = 没有待处理的到期证据。
expiring-expired-hint = 由保管员勾选证据，提出销毁申请。
expiring-expires-within-30-days = 30 天内到期
expiring-coming-hint = 这些证据到期后才能申请销毁。如仍需保留，请延长保存期。
expiring-extend-retention = 延长保存期
expiring-extend = 延长
expiring-keep-until = 保存至
expiring-extend-hint = 保存期延长后不能再缩短。

## hold_parts.html

hold-release-requested = 已申请解除
hold-what-it-covers = 保全范围
hold-next-review-at = 下次复核 { $time }
hold-continue = 继续保全
hold-request-release = 申请解除
hold-request-release-of-hold = 申请解除保全
hold-request = 提交申请
hold-request-hint = 部门负责人或审计员批准之前，保全继续有效。因诉讼等事由设置的保全，须其中两人批准。
hold-why-release = 解除的理由
hold-record-review-of-hold = 记录保全复核
hold-why-continue = 继续保全的理由
hold-next-review-optional = 下次复核时间（选填）
hold-second-person = 因诉讼等事由设置的保全，还须另一位部门负责人或审计员在“审批”中确认，才会解除。
hold-place-legal-hold = 设置保全
hold-place-hint = 解除保全之前，被保全的证据不会被销毁。

## holds.html

holds-release-selected = 解除所选保全
holds-intro = 被保全的证据不会被销毁。保全在证据或案件页面设置，由部门负责人或审计员解除，保管员可申请解除。
holds-empty = 当前没有生效的保全。
holds-hold = 编号
holds-covers = 保全对象
holds-placed-by = 设置人
holds-next-review = 下次复核
holds-classified = （涉密）
holds-release-requested-by = { $person } 已申请解除，等待部门负责人或审计员确认。
holds-release-approved-by = { $person } 已批准，还须第二人批准。
holds-confirm-release = 确认解除
holds-release-holds = 解除保全
holds-release-hint = 解除后，保存期届满的证据即可申请销毁。
