### Why a request has failed, and what a person can do about it.

## Each code and kind of error. The first sentence says what has happened, and the rest what to do.

advice-field-required = 有必填项未填写。请补充后再提交。
advice-field-too-long = 内容过长，请删减。一个汉字占 3 个字节。
advice-too-many-items = 一次提交的数量过多。请减少后重试。
advice-out-of-range = 数值或时间超出允许的范围。请修改后重试。
advice-request-id-reused = 上一次提交已经送达。请刷新页面查看结果。
advice-outside-scope = 该内容属于其他部门。请由该部门人员办理。
advice-clearance-too-low = 该内容的密级高于您的权限。请联系部门负责人。
advice-actor-not-registered = 账号未登记或已停用。请联系管理员。
advice-not-owner = 此事项属于他人。请由本人办理。
advice-legal-hold-active = 该证据处于保全中。请先由部门负责人解除保全。
advice-retention-active = 保存期未满。请在期满后办理。
advice-grace-period-active = 销毁仍在可取消的期限内。请等待期限结束。
advice-destruction-pending = 该证据正在销毁。请将其排除后重试。
advice-evidence-destroyed = 该证据已销毁。如需销毁证明，请联系保管员。
advice-case-archived = 该案件已归档。请先由部门负责人重新办理。
advice-case-incomplete = 案卷材料不齐。请按案件页面的提示补齐。
advice-policy-not-allowed = 此设置不符合规定。请修改后重试。
advice-stage-not-allowed = 该案件目前不适用此环节。请另选。
advice-certification-required = 缺少持证的执法人员或执法证号。请核对所填人员，案件须有两名。
advice-invalid-state = 按规定，当前状态下不允许此操作。请刷新页面查看最新状态。
advice-upload-taken-over = 另一个窗口正在上传此文件。请在该窗口完成。
advice-upload-aborted = 上传已取消。请重新选择文件。
advice-invalid-reference = 所选内容不能用于此处。请另选。
advice-record-inactive = 所选内容已停用。请另选。
advice-already-exists = 已有相同的记录。请使用已有记录，或换一个名称。
advice-no-change = 内容没有变化。请修改后再提交，或取消。
advice-immutable-field = 此项已不能更改。请保留原来的内容。
advice-limit-exceeded = 已达到数量上限。请先办结已有事项，或联系管理员。
advice-self-approval = 须由他人办理。请联系有相应权限的同事。
advice-approver-role-not-distinct = 已有同一角色的人员批准。请由另一角色的人员审批。
advice-restore-unconfirmed = 系统恢复后尚未确认。请管理员和审计员先在“审批”中确认。
advice-grant-required = 须经调阅审批。请在证据页面申请调阅。
advice-grant-inactive = 该调阅授权已失效或已暂停。请在“调阅”中查看原因。
advice-grant-expired = 该调阅授权已失效。请重新申请。
advice-grant-scope-exceeded = 超出了调阅授权的范围。请另行申请。
advice-copy-required = 尚无经过校验的副本。请先由保管员登记副本。
advice-hash-mismatch = 文件与证据的内容不一致。请核对文件。
advice-resource-in-use = 该内容仍在使用中。请先停止使用。
advice-disk-conflict = 服务器或磁盘目前无法完成此操作。请联系管理员。
advice-index-rebuilding = 检索索引正在重建。请几分钟后重试。
advice-token-invalid = 链接或会话已失效。请重新打开页面。
advice-code-required = 提取码缺失或不正确。请向发送人核对。
advice-key-not-registered = 密钥未登记或已被吊销。请联系管理员。
advice-signature-required = 此操作须签名。请使用您的审批密钥签名。
advice-signature-invalid = 签名无效或已过期。请重新操作。
advice-invalid = 输入的内容无效。请修改后重试。
advice-permission-denied = 您没有相应权限。如工作需要，请联系管理员。
advice-aborted = 该记录已被他人修改。请刷新页面。
advice-not-found = 未找到该内容。请核对编号、名称或网址。
advice-integrity = 存储的数据未通过校验。请立即联系管理员。
advice-unavailable = Custos 暂时不可用。请稍后重试。
advice-internal = Custos 发生内部错误。请将技术详情告知管理员。

## Rejections of one field.

rejection-id-invalid = 此名称只能包含汉字、字母、数字和 - _ .，不能有空格。
rejection-id-taken = 此名称或与其相似的名称已被使用，请换一个。
rejection-certificate-required = 执法人员须填写执法证号。没有执法证的，请选择“辅助人员”。
rejection-certificate-taken = 此执法证号已属于他人，请核对。
rejection-certificate-invalid = 执法证号不能有空格；辅助人员请留空。
rejection-own-record = 您本人的信息须由另一位管理员修改。
rejection-unit-inactive = 该部门已停用，请选择其他部门。
rejection-parent-unit = 该部门下不能再设部门，请选择更高一级且未停用的部门。
rejection-changed-meanwhile = 该记录已被他人修改，请刷新页面后重新修改。
rejection-case-archived = 该案件已归档，须由部门负责人重新办理后才能更改。
rejection-stage = 该案件不适用此环节，请另选。
rejection-other-unit = 该内容属于其他部门，请由该部门人员办理。
rejection-not-a-document = 视频和音频不能作为文书，请将“文书”选为“无”。
rejection-quota-used-up = 本部门今日的上传额度已用完，请明天继续或联系管理员。
rejection-upload-taken-over = 另一个窗口正在上传此文件，请在该窗口完成。
rejection-file-name = 文件名过长或含有不允许的字符，请重命名后再上传。
rejection-password = 用户名、密码或动态口令不正确。每个动态口令只能使用一次，请等待下一个。如果您刚接受邀请，可能还须等待管理员批准。
rejection-passkey = 此通行密钥无效。请换一个，或向管理员索取新的邀请。
rejection-attempts-blocked = 错误次数过多。请使用通行密钥，或在此时间之后重试：
rejection-enrolment-pending = 您的账号尚待另一位管理员确认。请把校验码告诉该管理员：
rejection-new-code = 动态口令不正确。请输入应用当前显示的口令，并检查手机和服务器的时间。
rejection-new-passkey = 无法使用此通行密钥，它必须能验证解锁码、指纹或人脸。
rejection-too-many-passkeys = 您已有 16 个通行密钥，请先删除一个。
rejection-last-credential = 这是您仅有的登录方式，请先添加其他方式。
rejection-challenge-expired = 操作超时，请重试。
rejection-invitation-ended = 此邀请已失效，请向管理员索取新的邀请。
rejection-approval-keys-missing = 须先为两位管理员登记审批密钥，否则将无人能够批准变更。
rejection-change-decided = 此变更已办结，或提出人的密钥已被吊销。请刷新页面；如仍在列表中，请予以驳回。
rejection-key-taken = 此密钥已登记或已被吊销。每人须使用各自新生成的密钥。
rejection-purpose = 请用一行文字写明实际用途，不能使用系统自动校验的专用表述。
rejection-period = 无法识别此期间。请按“2026年3月”“2026年”或“2026-03-01..2026-03-15”的格式填写。
rejection-period-empty = 该期间没有音像记录，请另选期间。
rejection-sample-exists = 您已抽取过该部门这一期间的样本，请审查已有的样本。
rejection-period-too-full = 该期间的记录过多，请缩短期间。
rejection-responsible = 此人不能担任整改责任人，请选择有权查看该问题的在职人员。
rejection-finding-closed = 该问题已办结，请刷新页面。
rejection-position = 请按“1:05”（分:秒）的格式填写位置。
rejection-position-after-end = 该位置超出了录像的时长，请修改。
rejection-time-in-past = 请选择将来的时间。
rejection-player-link = 管理规则不允许在此生成供其他程序使用的链接（如涉密证据或仅限查阅的授权）。请在本系统中查阅，或申请复制。
rejection-case-taken = 已有相同或相似案号的案件。请在“案件”页查找，或改用其他案号。
rejection-case-invalid = 案号不能含有空格或特殊符号，请修改。
rejection-two-officers = 案件须有两名执法人员，请点击“修改”添加。
rejection-custodian = 请从列表中选择本部门或上级部门的保管员。如果没有，请将“部门”改为保管员所在的部门，或联系管理员。
rejection-legal-review = 该决定须先经法制审核通过，请联系审查员。
rejection-reason-required = 请填写理由。调整已归案的证据也须说明理由。
rejection-own-attribution = 该归属认定由您申请或涉及您本人，须由另一位保管员或部门负责人批准。
rejection-attribution-requested = 已有归属于他人的申请。请刷新证据页面，先驳回该申请。
rejection-attribution-unchanged = 此操作不会带来变化，请刷新页面查看当前归属。
rejection-person = 请从列表中选择本单位的人员。
rejection-field-required = 有必填项未填写，请补充。

## Rejections of redactions.

rejection-wrong-part = 起止位置无效。请按“1:05”（分:秒）的格式填写，终点须晚于起点，且不超过记录的时长。
rejection-redaction-step = 该脱敏事项的状态已改变，请刷新页面。
rejection-too-many-masks = 遮挡或关键帧过多。请撤销上一步，或分段脱敏。
rejection-copy-unwatched = 您尚未观看该脱敏副本，请先完整播放。
rejection-copy-not-submitted = 该申请须先完成脱敏并提交复核。请刷新页面后继续办理。
rejection-application-unfit = 该申请已办结、已有脱敏事项，或并非仅针对此证据。请刷新页面或另选。
rejection-mask-reason = 管理规则不允许使用其中的遮挡理由。请刷新页面，修改标出的项目。
rejection-not-redactable = 只能对视频、音频和照片脱敏，请另选证据。
rejection-picture-label = 画面标注须为一行，且不超过 40 个字，请修改。
rejection-mask-invalid = 某处遮挡的时间或位置无效，请撤销上一步。

## A wrong value of the policy. $reason is the English reason of the ledger.

wrong-setting-minimum = { $label }：不能小于 { $min }。
wrong-setting-maximum = { $label }：不能超过 { $max }。
wrong-setting-range = { $label }：须在 { $min } 至 { $max } 之间。
wrong-setting-number = { $label }：请填写不带符号和单位的整数。
wrong-setting-repeated = { $label }：有重复的项，请删除其中一项。
wrong-setting-stage = { $label }：请为该执法类别勾选所需的环节。
wrong-setting-address = { $label }：请填写以 https 开头的完整地址。
wrong-setting-other = { $label }：未填写或格式有误，请检查。

## Other failures of a request.

rejection-signed-out = 您尚未登录。
rejection-cross-site = 请刷新页面后重试。
rejection-link-used-up = 此链接的可使用次数已用完。请联系提供单位重新申请。
rejection-link-ended = 此链接无效、已过期或已被撤销。
rejection-recording-unwatched = 请先查阅录像，再作出结论。
rejection-own-decision = 须由他人审批。

## Signatures, and what has become of a signed change.

signing-incomplete = 这不是本次请求的完整签名。请从审批签名页重新复制。
signing-key-not-registered = 此密钥未登记在您名下。请使用本人的密钥文件，或请管理员登记。
signing-key-revoked = 此密钥已被吊销，请使用其他密钥文件。
signing-other-request = 已拒绝：您签署的内容与系统收到或记录的内容不符。请取消后重新办理；如再次出现，请告知管理员，服务器可能已被篡改。
signing-expired = 此签名已过期或已被使用。请取消后重新办理。
signing-saved = 更改已保存。
signing-proposed = 已提交为 { $ids }，等待另一位管理员在“审批”中批准。
signing-approved = { $ids } 已批准并生效。
signing-rejected = { $ids } 已驳回。

## Faults of an imported file. $reason is the English reason, and $values is empty or file-fault-values.

file-fault-empty-file = 文件是空的，请按空白表格填写。
file-fault-no-header = 没有找到表头，请确认导入的类别，并按空白表格填写第一行。
file-fault-missing-column = 缺少此列，请添加或改正表头。
file-fault-repeated-column = 此列出现了两次{ $values }，请删除一列。
file-fault-unknown-columns = 无法识别的列不会导入{ $values }。
file-fault-unnamed-columns = 没有表头的列不会导入{ $values }。
file-fault-next-day = 结束时间{ $values }按次日计算，时段超过 12 小时。请改正，或写明日期。
file-fault-open-event = 案号或结束时间为空，此行不导入。
file-fault-no-entry = 此行是合计或位于表头之上，不导入。
file-fault-several-sheets = 多个工作表都符合{ $values }，请在“工作表”中填写其中之一。
file-fault-no-sheet = 文件中没有此工作表，请改正或清空“工作表”。
file-fault-encoding = 无法确定文字编码{ $values }。如有乱码，请另存为 XLSX 文件。
file-fault-unreadable = 无法读取此文件，请另存为不带密码的 XLSX 或 CSV 文件。
file-fault-too-large = 文件过大，请拆分后导入。
file-fault-garbled = 可能有乱码{ $values }，请核对。
file-fault-formula = 内容来自公式{ $values }，请改为直接填写。
file-fault-altered = 内容可能已被表格软件改动{ $values }，请将该列设为文本格式后重新填写。
file-fault-repeated-line = 与前面的行重复，请删除一行。
file-fault-no-party = 缺少身份{ $values }，请写成“王大伟=当事人”，多人之间用分号隔开。
file-fault-unknown-value = 无法识别此值{ $values }，请按上方的说明填写。
file-fault-empty = 不能为空，请填写。
file-fault-control-character = 不能含有换行或控制字符，请删除。
file-fault-cell-count = 单元格数量与表头不符，请检查逗号和引号。
file-fault-open-quote = 引号不成对，请改正。
file-fault-cycle = 上下级关系构成循环，请改正。
file-fault-immutable = 此项不能通过导入更改，请保持原值。
file-fault-not-removable = 已有的内容不能清空，请填写。
file-fault-officer = 此执法人员不存在或不能派往该案件，请核对执法证号。
file-fault-case = 案件不存在、已归档或不由您保管，请核对案号。
file-fault-stage = 该案件没有此环节，请改正。
file-fault-period = 结束时间须晚于开始时间，且相隔不超过 24 小时。
file-fault-too-long = 内容过长或项数过多，请删减。
file-fault-no-day = 缺少日期{ $values }，请写成 2026-03-01 08:30。
file-fault-time = 无法识别时间{ $values }，请写成 2026-03-01 08:30。
file-fault-other = 内容有误{ $values }，请核对。

## The values that a fault quotes.

file-fault-values = （{ $values }）
