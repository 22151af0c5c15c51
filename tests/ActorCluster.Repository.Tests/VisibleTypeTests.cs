using System.Reflection;
using Google.Protobuf.Reflection;

namespace ActorCluster.Repository.Tests;

/// <summary>IntelliSense shows only the types that the manual or an example names, and those that their visible members lead to.</summary>
public sealed class VisibleTypeTests
{
    /// <summary>The types that are meant for users, although the manual does not name them.</summary>
    static readonly string[] Undocumented =
    [
        "ActorCluster.ActorClusterTelemetry", "ActorCluster.GrainFormat", "ActorCluster.Membership.MembershipEvent",
        "ActorCluster.Simulation.Histories.LinearizabilityChecker", "ActorCluster.Tables.Typed.PlainItem",
        "Proto.Cluster.Testing.InMemoryIdentityStorage", "Proto.Cluster.Testing.TestProvider",
    ];

    static readonly VisibleApi Api = new(
        from file in Directory.EnumerateFiles(AppContext.BaseDirectory, "ActorCluster*.dll")
        let assembly = Assembly.Load(Path.GetFileNameWithoutExtension(file))
        where assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Any(metadata => metadata.Key == "ActorClusterRuntime")
        select assembly);

    [Fact]
    public void A_user_can_reach_every_visible_type()
    {
        var unreachable = Api.Unreachable(IsEntryPoint).Where(CanBeHidden).Select(type => type.FullName).Order(StringComparer.Ordinal).ToList();

        Assert.True(
            unreachable.Count == 0,
            $"IntelliSense shows types that users cannot reach from the manual or the examples: {string.Join(", ", unreachable)}. "
            + "Document each one, make it internal, or hide it with [EditorBrowsable(EditorBrowsableState.Never)]. "
            + "Hide a generated message in src/ActorCluster.Protocol/Hidden.");
    }

    [Fact]
    public void Every_undocumented_type_is_visible() => Assert.Empty(Undocumented.Except(Api.Types.Select(type => type.FullName)));

    /// <summary>Users learn the name of an exception when it is thrown.</summary>
    static bool IsEntryPoint(Type type) =>
        ManualNames.Contains(type) || type.IsAssignableTo(typeof(Exception)) || Undocumented.Contains(type.FullName);

    /// <summary>An enum cannot be partial, so no attribute can be added to one that protoc generates.</summary>
    static bool CanBeHidden(Type type) => !type.IsEnum || !type.GetFields().Any(field => field.IsDefined(typeof(OriginalNameAttribute)));
}
