using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;

namespace ActorCluster.Web.Workflows;

/// <summary>Finds workflows and their instances among the grains, without the package that runs them. actorctl compiles this file too.</summary>
static class WorkflowKinds
{
    /// <summary>The end of the message with which an instance that does not exist rejects a request.</summary>
    public const string Missing = "has not started, or its retention has expired";

    public const string Statuses = "NotStarted, Running, Paused, Completed, Failed, Canceled or Terminated";

    const string Prefix = "workflow-";

    public static string KindOf(string name) => Prefix + name;

    /// <summary>Returns the names of the deployed workflows. An application's own kind may have their prefix, but lacks their methods.</summary>
    public static IEnumerable<string> NamesIn(DeploymentReport report) => report.Kinds
        .Where(kind => kind.Kind.StartsWith(Prefix, StringComparison.Ordinal))
        .Where(kind => kind.Methods.Any(method => method.Name.EndsWith("DescribeWorkflow", StringComparison.Ordinal)))
        .Select(kind => kind.Kind[Prefix.Length..])
        .Order(StringComparer.Ordinal);

    /// <summary>Reads a status in any case, and also as protobuf spells it.</summary>
    /// <exception cref="FormatException">The text is not the name of a status.</exception>
    public static InstanceStatus ParseStatus(string text)
    {
        var name = text.Replace("_", "", StringComparison.Ordinal);
        return name.All(char.IsAsciiLetter) && Enum.TryParse<InstanceStatus>(name, ignoreCase: true, out var status)
            ? status
            : throw new FormatException($"'{Printable.Of(text)}' is not a valid status; expected {Statuses}");
    }
}
