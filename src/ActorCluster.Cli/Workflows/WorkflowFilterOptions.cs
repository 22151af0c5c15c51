using System.CommandLine;
using ActorCluster.Web.Input;
using ActorCluster.Web.Workflows;

namespace ActorCluster.Cli.Workflows;

/// <summary>The options that select instances, for a list or for a change.</summary>
sealed class WorkflowFilterOptions
{
    readonly Option<string?> _status = new("--status") { Description = $"only this status: {WorkflowKinds.Statuses}", HelpName = "STATUS" };
    readonly Option<int?> _version = new("--version") { Description = "only this version of the workflow", HelpName = "NUMBER" };
    readonly Option<string?> _businessKey = WorkflowArguments.NonEmpty("--business-key", "KEY", "only instances with this business key");
    readonly Option<string?> _since = WorkflowArguments.NonEmpty("--started-since", "TIME", $"only those started since {ZonedTime.Description}");
    readonly Option<string?> _before = WorkflowArguments.NonEmpty("--started-before", "TIME", "only those started before a time of the same form");

    public WorkflowFilterOptions() => _status.CompletionSources.Add(Enum.GetNames<InstanceStatus>());

    public Option[] All => [_status, _version, _businessKey, _since, _before];

    /// <exception cref="FormatException">The status or a time is invalid.</exception>
    public WorkflowFilter Read(ParseResult parsed)
    {
        var now = TimeProvider.System.GetUtcNow();
        var status = parsed.GetValue(_status) is { Length: > 0 } name ? WorkflowKinds.ParseStatus(name) : (InstanceStatus?)null;
        return new(status, parsed.GetValue(_version), parsed.GetValue(_businessKey), Time(_since), Time(_before));

        DateTimeOffset? Time(Option<string?> option) => parsed.GetValue(option) is { } text ? ZonedTime.Parse(text, now, option.Name) : null;
    }
}
