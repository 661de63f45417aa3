### The texts of crates/console/templates/cases.

## Several screens

case-close-case = 结案
case-archive = 归档
case-type = 执法类别
case-custodian = 保管员
case-title = 案由

## case.html

case-major-decision = 重大决定
case-edit = 修改
case-mark-as-major = 标记为重大决定
case-legal-review = 法制审核
case-open-finding = 提出问题
case-add-files = 添加文件
case-current-stage = 当前环节：{ $stage }
case-waits-for-archive = 案件已办结，等待保管员归档。
case-archived-hint = 归档后的案件只有部门负责人可以重新办理。
case-go-back = 退回
case-advance-to = 进入{ $stage }
case-reopen = 重新办理
case-stages = 环节
case-video-and-audio = 音像记录
case-missing = 缺少
case-current = 当前
case-recordings = 录制
case-no-recording-id = 未标明属于哪次录制的文件
case-recording-files = 文件数：{ $count }
case-recording-unconfirmed = 损坏或格式未知：{ $count }
case-recording-outside = 未归入本案的片段：{ $count }
case-about-this-case = 案件信息
case-parties = 当事人
case-opened = 立案时间
case-archive-by = 归档期限
case-add-unassigned = 从未归入案件的证据中添加
case-no-evidence = 此案件没有您有权查看的证据。
case-unlisted = 超出您涉密权限的证据已计入各环节，但不在下表和您导出的证据包中，数量：{ $count }
case-unlisted-hint = 如有超出您涉密权限的证据，会计入各环节，但不在下表中列出。
case-mark-decision-as-major = 标记为重大决定
case-mark = 标记
case-major-hint = 标记后，须经法制审核才能结束审查决定环节。此操作不可撤销。
case-record-legal-review = 记录法制审核意见
case-opinion = 审核意见
case-grounds = 理由
case-finding-title = 对案卷提出问题
case-finding-submit = 提交
case-what-is-wrong = 问题描述
case-responsible-optional = 整改责任人（选填）

## case_dialogs.html

case-still-lacks = 案卷尚缺：
case-edit-case = 修改案件
case-reason-for-change = 修改理由
case-advance-case = 进入下一环节
case-needs-second-officer = 须先为案件补足两名执法人员。
case-add-officer = 添加执法人员
case-return-to-earlier-stage = 退回之前的环节
case-close-hint = 归档前仍可补充材料。结案后只有部门负责人可以重新办理。
case-archive-case = 案件归档
case-archive-hint = 归档后不能再增减证据。
case-why-incomplete = 案卷不齐仍予归档的理由
case-reopen-case = 重新办理
case-classify-case = 案件定密

## case_parts.html

case-picker-hint = 输入案号、案由或当事人的一部分即可。
case-move-reason-hint = 仅在调整已归入案件的证据时必填。
case-classify-hint = 提高密级立即生效，并暂停复制授权和对外分享（确认前会列出）；降低密级须由另一人（部门负责人）批准。
case-asks-to-lower = { $person }申请将密级降为：{ $level }
case-approve-lower-classification = 批准降低密级
case-waits-for-unit-head = 等待部门负责人审批
case-party-optional = 当事人（选填）
case-role-in-case = 在案件中的身份

## cases.html

cases-import-table = 从表格导入
cases-open-case = 立案
cases-search = 案号、案由或当事人
cases-my-cases = 我的案件
cases-open-submit = 立案
cases-fixed-fields = 案号、执法类别和部门在立案后不能更改。
cases-case-number = 案号
cases-officers-hint = 进入下一环节前须有两名执法人员。
