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
        "ActorCluster.Membership.Actors.ApplicationMember", "ActorCluster.Membership.Actors.ActorClusterProvider",
        "Proto.Cluster.Testing.InMemoryIdentityStorage", "Proto.Cluster.Testing.TestProvider",
    ];

    static readonly Assembly[] Libraries =
    [
        .. from file in Directory.EnumerateFiles(AppContext.BaseDirectory, "ActorCluster*.dll")
           let assembly = Assembly.Load(Path.GetFileNameWithoutExtension(file))
           where assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Any(metadata => metadata.Key == "ActorClusterRuntime")
           select assembly,
    ];

    static readonly VisibleApi Api = new(Libraries);

    [Fact]
    public void A_user_can_reach_every_visible_type()
    {
        var unreachable = Api.Unreachable(IsEntryPoint).Select(type => type.FullName).Order(StringComparer.Ordinal).ToList();

        Assert.True(
            unreachable.Count == 0,
            $"IntelliSense shows types that users cannot reach from the manual or the examples: {string.Join(", ", unreachable)}. "
            + "Document each one, or make it internal. A protobuf message is public if it is in a file *_types.proto.");
    }

    [Fact]
    public void Every_undocumented_type_is_visible() => Assert.Empty(Undocumented.Except(Api.Types.Select(type => type.FullName)));

    /// <summary>Generated code is the only reason for a public type that IntelliSense hides.</summary>
    [Fact]
    public void Every_hidden_type_is_named_by_the_generator()
    {
        var generator = string.Concat(
            SourceTree.Files(Path.Combine(SourceTree.Root, "src/ActorCluster.Generator"), "*.cs").Select(File.ReadAllText));

        Assert.All(
            Libraries.SelectMany(library => library.GetExportedTypes()).Except(Api.Types).Where(type => !type.IsNested),
            type => Assert.Contains(type.Name.Split('`')[0].Replace("Attribute", "", StringComparison.Ordinal), generator, StringComparison.Ordinal));
    }

    /// <summary>Users learn the name of an exception when it is thrown, and may send any request to the admin actor.</summary>
    static bool IsEntryPoint(Type type) =>
        ManualNames.Contains(type) || type.IsAssignableTo(typeof(Exception)) || Undocumented.Contains(type.FullName)
        || type.Namespace == typeof(Protocol.Admin.GetMembers).Namespace || IsDescriptorOfFile(type);

    /// <summary>The compiler of protobuf gives this class the access of the file's messages.</summary>
    static bool IsDescriptorOfFile(Type type) => type.GetProperty("Descriptor")?.PropertyType == typeof(FileDescriptor);
}
