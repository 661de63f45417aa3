//! The languages of the console. Texts are written in both where they are used; this file has the
//! names of values.

use std::{collections::HashMap, sync::LazyLock};

use custos_ledger::accounts::FIRST_UNIT;

/// The title of the first unit until an administrator names it.
pub(crate) const UNNAMED_AGENCY: &str = "Agency";

/// English or simplified Chinese.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Language {
    English,
    Chinese,
}

impl Language {
    /// Returns the first known language of a list, as in the header `Accept-Language`.
    pub(crate) fn first_of(tags: &str) -> Self {
        let known = tags.split(',').find_map(|tag| match tag.trim().get(..2)? {
            "zh" => Some(Self::Chinese),
            "en" => Some(Self::English),
            _ => None,
        });
        known.unwrap_or(Self::English)
    }

    pub(crate) fn choose<T>(self, english: T, chinese: T) -> T {
        match self {
            Self::English => english,
            Self::Chinese => chinese,
        }
    }

    /// Translates the title that the ledger gives the first unit. All others are people's own words.
    pub(crate) fn unit_title<'a>(self, id: &str, title: &'a str) -> &'a str {
        if (id, title) == (FIRST_UNIT, UNNAMED_AGENCY) {
            self.choose(title, "本单位")
        } else {
            title
        }
    }

    /// Translates the name of a value, such as `unit-head`.
    pub(crate) fn name(self, name: &str) -> String {
        // Of two rows with the same name, the first counts.
        static NAMES: LazyLock<HashMap<&str, &str>> = LazyLock::new(|| {
            CHINESE.split_whitespace().rev().filter_map(|it| it.split_once('=')).collect()
        });
        match NAMES.get(name).copied().filter(|_| self == Self::Chinese) {
            Some(chinese) => chinese.to_owned(),
            None if name == "audio-visual" => "Video and audio".to_owned(),
            None => {
                let (first, rest) = name.split_at_checked(1).unwrap_or(("", name));
                first.to_uppercase() + &rest.replace('-', " ")
            }
        }
    }
}

const CHINESE: &str = "
    developer=开发者 station=采集站 playback=回放服务 system=系统 officer=执法人员 auxiliary=辅助人员
    custodian=保管员 unit-head=部门负责人 reviewer=审查员 auditor=审计员 administrator=管理员
    integration=对接系统 operator=运维人员 backup=备份服务

    video=视频 audio=音频 photo=照片 document=文书 electronic=电子记录
    ordinary=普通 privacy=个人隐私 trade-secret=商业秘密 state-secret=国家秘密

    initiation=启动受理 investigation=调查取证 review=审查决定 service=送达执行 archiving=归档
    licence=许可 penalty=处罚 compulsion=强制 inspection=检查 expropriation=征收 fee=收费
    mediation=调解 adjudication=裁决 information-disclosure=信息公开 complaint=投诉举报
    open=办理中 closed=已结案 archived=已归档

    objection=异议 petition=信访 resistance=抗拒 flight=逃避 obstruction=阻碍 insult=侮辱 attack=殴打
    mass-incident=群体性事件 emergency=突发事件 litigation=复议诉讼 other=其他

    view=查阅 copy=复制 original=调取原件
    pending=待审批 approved=已批准 denied=已驳回 revoked=已撤销 expired=已过期 used-up=次数已用完
    suspended=已暂停 void=已失效
    proposed=已提议 executing=执行中 done=已完成 cancelled=已取消

    gap=中断 overlap=重叠 repeated-number=编号重复 missing-number=编号缺失 clock-jump=时钟跳变
    out-of-order=顺序错乱 late-upload=逾期上传 clock-offset=时钟偏差 no-capture-time=无拍摄时间
    no-number=无编号 no-notice=未告知 equal-content=内容雷同 two-places=同时出现在两地
    media-mismatch=文件与描述不符 damaged-media=文件损坏 missing-start=缺少开头 missing-end=缺少结尾
    no-recording=非音像内容 invalid-signature=签名无效 missing-signature=缺少签名 failed-read-back=回读失败
    missing-notes=缺少说明 important=重要

    genesis=启用保管记录 upload-opened=开始上传 sealed=封存 upload-aborted=中止上传 viewed=查阅
    rejected=拒绝 cluster-changed=系统变更 damage-found=发现损坏 damage-repaired=修复损坏
    directory-changed=名录变更 policy-set=修改管理规则 clock-confirmed=确认时钟 case-opened=立案
    case-changed=案件变更 case-closed=结案 case-archived=案件归档 case-reopened=重新办理 assigned=归入案件
    noted=添加备注 evidence-updated=更正描述 related=建立关联 classified=定密 retention-extended=延长保存期
    copy-registered=登记副本 hold-placed=设置保全 hold-release-requested=申请解除保全 hold-released=解除保全
    grant-requested=申请调阅 grant-approved=批准调阅 grant-denied=驳回调阅 grant-revoked=撤销调阅授权
    copied=复制 taken-out=调取原件 disposition-proposed=提议销毁 disposition-approved=批准销毁
    disposition-cancelled=取消销毁 disposition-executed=执行销毁 destroyed=已销毁 watch-opened=订阅变更
    signed-in=登录 signed-out=退出登录 link-created=创建链接 link-revoked=撤销链接

    legal-review-recorded=法制审核 sample-ordered=确定抽查方案 sample-drawn=抽取样本 reviewed=已审查
    finding-opened=提出问题 finding-answered=答复问题 finding-escalated=逾期上报 finding-closed=办结问题
    records-exported=批量导出 read-back=回读校验 change-proposed=提出变更 change-approved=批准变更
    change-rejected=驳回变更

    acceptance-record=受理立案登记 on-site-record=现场笔录 decision=决定书 service-receipt=送达回证
    file-index=卷内目录 captured-at=发送时间 recipient=收件人 consent=事先同意 screenshot=截图
    lawful=合法 unlawful=不合法

    interrupted=记录中断 no-identification=未出示证件 too-few-officers=执法人员不足两人
    no-landmark=未拍摄现场标志 poor-quality=画面或声音不清 misconduct=行为不规范
    waiting=待审查 for-others=须由他人审查 passed=无问题 faulty=有问题

    unit=部门 recorder=记录仪 case-type=执法类别 case-state=案件状态 stage=环节 volume=日常监管卷 day=日 month=月
    items=证据数 audio-visual=音像记录 hours=记录时长（小时） missing-segments=缺失片段 unassigned=未关联
    late-uploads=逾期上传 gaps=中断 missing-notices=未标记告知时间 failed-reviews=审查不合格 cases=立案数
    incomplete-cases=案卷不齐 archives-due=应归档 late-archives=逾期归档 recorders=记录仪数
    silent-recorders=闲置记录仪 findings=问题数 overdue-findings=逾期问题 upload-rate=上传率
    assignment-rate=关联率 timeliness-rate=及时率 continuity-rate=连续率 review-rate=抽查率 pass-rate=合格率
    completeness-rate=案卷完整率 archive-rate=按期归档率 recorder-use=记录仪使用率 correction-rate=按期整改率

    in-service=运行中 released=已释放 removed=已移除 offline=离线 suspect=可疑 unreachable=无法连接
    leader=领导者 follower=跟随者 candidate=候选者 learner=学习者 stopped=已停止
    error=故障 notice=提示
    witness-split=见证方发现日志分叉 witness-silent=见证方未联署 time-stamp-silent=时间戳服务未签发
    station-silent=采集站失联 station-behind=采集站上传积压 backup-stale=备份未完成 alarms-undelivered=告警未送达
    administrators-missing=可登录的管理员不足两人

    viewing-copy=播放副本 poster=缩略图 sprite=进度条预览图 pictures=缩略图 transcript=语音转写 correction=转写更正
    detection=人脸检测 proposals=人脸检测结果 redaction=脱敏 redacted-copy=脱敏副本
    to-redact=待脱敏 to-release=待复核放行 to-deliver=待交付
    not-examined=原件尚未检查 late-start=画面或声音不从零时刻开始 picture-gap=画面中断 uneven-sound=声音中断或格式变化
    several-tracks=有多条画面或声音轨道 size-change=画面尺寸变化 wrong-length=标注的时长有误

    to-ordinary=降为普通 to-privacy=降为个人隐私 to-trade-secret=降为商业秘密
    no-location=无地点 no-officers=无执法人员 no-copy=无副本 check-failed=介质检测不合格 check-due=检测到期
    ambiguous=匹配多个案件 not-permitted=签署人无权归案 rule-withdrawn=规则已撤回 officer-changed=归属人员已更正
";

#[cfg(test)]
mod tests {
    use custos_core::{
        CustodyAction, DiskState, EvidenceKind, RaftRole, Role, Stage,
        continuity::{Cause, FindingKind},
        health::ClusterAlarmKind,
        records::{
            CaseState, CaseType, Classification, DispositionState, GrantScope, GrantState,
            HoldReason, LegalOpinion, ReviewTag, SampleItemState,
        },
        statistics::{AnyFigure, Dimension},
    };

    use super::*;

    #[test]
    fn all_shown_values_have_a_chinese_name() {
        macro_rules! check {
            ($($kind:ty),+) => {$(
                for value in <$kind>::ALL {
                    assert!(!Language::Chinese.name(value.name()).is_ascii(), "{value}");
                }
            )+};
        }
        check!(CustodyAction, DiskState, EvidenceKind, RaftRole, Role, Stage, FindingKind);
        check!(CaseState, CaseType, Classification, DispositionState, GrantScope, GrantState);
        check!(HoldReason, LegalOpinion, ReviewTag, SampleItemState, Dimension, AnyFigure, Cause);
        check!(ClusterAlarmKind);
        assert_eq!(Language::English.name("unit-head"), "Unit head");
        assert_eq!(Language::Chinese.name("询问笔录"), "询问笔录");
    }

    #[test]
    fn the_first_known_language_is_used() {
        assert_eq!(Language::first_of("de, zh-CN;q=0.9, en;q=0.8"), Language::Chinese);
        assert_eq!(Language::first_of("é,"), Language::English);
    }
}
