### The texts that the code of several screens writes.

## page.rs

reason-withheld = （涉密）
list-separator = 、
label-separator = ：
clause-separator = ；
sentence-separator = {""}
rule-r1 = 须全环节记录
rule-r3 = 须实时记录
rule-r4 = 记录要素须齐全
rule-r5 = 记录不得中断
rule-r6 = 须客观、真实、完整
rule-r7 = 须两人执法并出示证件
rule-r8 = 须告知当事人
rule-r9 = 须有音像记录
rule-r13 = 须按期归档
rule-r16 = 执法行为须合法规范
rule-r28 = 重大决定须经法制审核
rule-r29 = 文书须齐全
rule-r31 = 电子告知记录须完整
rule-r32 = 记录不得雷同、造假
rule-r33 = 须有现场标志、签名和送达回证
rule-other = 须遵守记录管理规定
missing-record = 须有至少一份材料
missing-gap = 录制有未说明的中断：{ $names }
missing-audio-visual = 须有音像记录
missing-document = 缺少文书：{ $names }
missing-signature = 缺少签名：{ $names }
missing-new-legal-review = 新的决定须重新法制审核
missing-legal-review = 须经法制审核通过
missing-notice-details = 电子告知缺少：{ $names }
page-doubtful-time = 时间存疑
page-doubtful-time-reason = 当时服务器时钟有误或未经确认。
page-video-track = 视频 { $codec }
page-sound-track = 音频 { $codec }
page-time = { $year }-{ $month }-{ $day } { $clock }

## actions.rs

done-link-revoked = 链接已撤销。
done-hold-uncounted = 暂时无法统计其涵盖的证据。
done-hold-empty = 注意：目前未涵盖任何您有权查看的证据。
done-hold-covers = 涵盖 { $count } 份证据。
done-hold-reviewed = 已记录保全 { $id } 的复核。
done-arrival = 申请 { $id } 的期限已自收到时起算。
done-hold-release-requested = 已申请解除保全 { $id }，等待部门负责人或审计员审批。
done-hold-kept = 保全 { $id } 继续有效。
done-destruction-cancelled = 销毁 { $id } 已取消。
done-destruction-approved = 销毁 { $id } 已批准，宽限期内仍可取消。
done-destruction-waits = 销毁 { $id } 等待第二人批准。
done-note-saved = 备注已保存。
done-hold-released = 保全 { $id } 已解除。
done-hold-release-waits = 已记录您同意解除保全 { $id }。再经一次审批才会解除；诉讼等事由须由另一位部门负责人或审计员批准。
done-hold-placed = 已设置保全 { $id }。
done-application-waits = 申请 { $id } 已提交，等待部门负责人审批。
done-sample-drawn = 已抽取样本 { $id }。
done-finding-opened = 已记录问题 { $id }。
done-recorded-no-faults = 已记录：无问题。
done-finding-closed = 问题 { $id } 已办结。

## names.rs

actor-media-worker = 媒体处理服务
actor-setup = 安装程序
actor-operator = 运维账号
unit-unnamed-agency = 本单位

## picker.rs

picker-no-custodian = 该部门及其上级都没有保管员，请联系管理员添加。
picker-nothing-matches = 没有匹配项。
picker-many-matches = 共 { $count } 项，继续输入可缩小范围。
picker-matches = 共 { $count } 项

## tabs.rs

tab-home = 首页
tab-tasks = 待办
tab-grants = 调阅
tab-holds = 保全
tab-expiring = 到期证据
tab-dispositions = 销毁
tab-reviews = 抽查
tab-statistics = 统计
tab-people = 人员
tab-units = 部门
tab-recorders = 记录仪
tab-stations = 采集站
tab-import = 导入
tab-system-status = 系统状态
tab-first-steps = 初始设置
tab-custody = 保管
tab-supervision = 监督
tab-manage = 管理
