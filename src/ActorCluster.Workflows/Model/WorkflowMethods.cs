using System.Collections.Concurrent;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using static System.FormattableString;

namespace ActorCluster.Workflows;

/// <summary>The methods of an instance's grain. Each version has its own, so the runtime routes them to a node that has its class.</summary>
static class WorkflowMethods
{
    static readonly ConcurrentDictionary<(string Name, int Version), object> OfVersions = new();

    public static GrainMethod<StartWorkflow, Empty> Start(int version) => OfVersion<StartWorkflow>("Start", version);

    public static GrainMethod<StartWithOptions, Empty> StartWithOptions(int version) => OfVersion<StartWithOptions>("StartWithOptions", version);

    public static GrainMethod<Empty, Empty> Wake(int version) => OfVersion<Empty>("Wake", version);

    /// <summary>Returns the method that is named after its request.</summary>
    public static GrainMethod<TRequest, TReply> Of<TRequest, TReply>()
        where TRequest : class, IMessage<TRequest>, new()
        where TReply : class, IMessage<TReply>, new() =>
        new(GrainFormat.Protobuf<TRequest>().Name, GrainFormat.Protobuf<TRequest>(), GrainFormat.Protobuf<TReply>());

    static GrainMethod<TRequest, Empty> OfVersion<TRequest>(string name, int version) where TRequest : class, IMessage<TRequest>, new() =>
        (GrainMethod<TRequest, Empty>)OfVersions.GetOrAdd((name, version), static method =>
            Of<TRequest, Empty>() with { Name = Invariant($"/actorcluster.workflows.Versions/{method.Name}{method.Version}") });
}
