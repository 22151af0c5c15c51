using System.ComponentModel;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Web.Repair;

/// <summary>The JSON form of an <see cref="ErasureRequest"/>.</summary>
sealed record ErasureRequestView(
    [property: Description("The identity of the grains, the ID of the workflows and the key of the events.")] string Identity,
    string[]? Kinds = null,
    [property: Description("The names of workflow types.")] string[]? Workflows = null,
    [property: Description("The names of keyed topics.")] string[]? Topics = null,
    [property: Description("Only counts what is stored.")] bool DryRun = false,
    [property: Description("Rewrites the files immediately, and waits for that for up to 30 seconds.")] bool Now = false)
{
    public ErasureRequest ToRequest() => new()
    {
        Identity = Identity ?? "",
        Kinds = { NamesOf(Kinds) },
        Workflows = { NamesOf(Workflows) },
        Topics = { NamesOf(Topics) },
        DryRun = DryRun,
        Now = Now,
    };

    /// <summary>An empty name is rejected with a message that names its field.</summary>
    static IEnumerable<string> NamesOf(string?[]? names) => (names ?? []).Select(name => name ?? "");
}

/// <summary>The JSON form of an <see cref="ErasureReceipt"/>.</summary>
sealed record ErasureReceiptView(
    [property: Description("Identifies the erasure in the audit log. A dry run has none.")] string? Id,
    DateTimeOffset? ErasedAt,
    [property: Description("The kinds in which the identity had data. That of a workflow is `workflow-NAME`.")] string[] Kinds,
    uint Events,
    uint Subscriptions,
    [property: Description("The messages that were pending for the grains.")] uint Messages,
    uint DeadLetters,
    uint Replies,
    [property: Description("The messages that the grains have sent, and that are still delivered.")] uint SentMessages,
    [property: Description("The nodes that have rewritten their files.")] string[] CleanNodes,
    RemainingCopyView[] Remaining)
{
    public static ErasureReceiptView Of(ErasureReceipt receipt) => new(
        receipt.Id.Length == 0 ? null : receipt.Id, TimeOf(receipt.ErasedMs), [.. receipt.Kinds], receipt.Events, receipt.Subscriptions,
        receipt.Messages, receipt.DeadLetters, receipt.Replies, receipt.SentMessages, [.. receipt.CleanNodes],
        [.. receipt.Remaining.Select(copy => new RemainingCopyView(copy.Location, copy.Description, TimeOf(copy.UntilMs)))]);

    static DateTimeOffset? TimeOf(ulong unixMs) => unixMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs);
}

/// <summary>The JSON form of a <see cref="RemainingCopy"/>.</summary>
sealed record RemainingCopyView(
    string Location, string Description, [property: Description("The deadline, if the cluster sets one.")] DateTimeOffset? Until);
