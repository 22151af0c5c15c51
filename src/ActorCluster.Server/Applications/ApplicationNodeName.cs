using System.Globalization;

namespace ActorCluster;

/// <summary>The name of an application node that has none in its settings.</summary>
static class ApplicationNodeName
{
    /// <summary>Gets the machine's name, which a container host makes unique, and the process ID unless it is a container's first process.</summary>
    public static string OfProcess { get; } = Of(Environment.MachineName, Environment.ProcessId);

    static string Of(string machine, int process)
    {
        var host = string.Concat(machine.Where(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_'));
        var name = (host.Length > 0 ? host : "application") + (process == 1 ? "" : string.Create(CultureInfo.InvariantCulture, $"-{process}"));

        // The names of replicas differ at their end.
        return name[Math.Max(0, name.Length - ActorClusterOptionsValidator.MaxNameLength)..];
    }
}
