using System.Globalization;
using ActorCluster.Benchmarks.Systems;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>The types that a customer's state consists of.</summary>
enum StateStyle
{
    Records,
    Classes,

    /// <summary>Records next to unusual members. The hot grains have only the records.</summary>
    Unusual,
}

/// <summary>The form of the customer workload.</summary>
/// <param name="Style">The types of the state.</param>
/// <param name="UsesEndpoints">Whether ASP.NET Core endpoints inside the servers call the grains, instead of the system's client.</param>
sealed record CustomerSettings(StateStyle Style, bool UsesEndpoints)
{
    /// <summary>The heap that .NET allows in a container of 512 MiB. It holds the activations of a few percent of a million customers.</summary>
    public const int LongTailHeapMiB = 384;

    /// <summary>Gets the number of further customers, which are stored on disk and do not fit into the servers' memory.</summary>
    public int LongTail { get; init; }

    /// <summary>Gives a node or a silo the memory of this workload, from its next start on.</summary>
    public void LimitMemory(ServerProcess server)
    {
        if (LongTail > 0) server.Variables["DOTNET_GCHeapHardLimit"] = (LongTailHeapMiB << 20).ToString("x", CultureInfo.InvariantCulture);
    }
}
