using System.Reflection;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

[AttributeUsage(AttributeTargets.Method)]
public sealed class NeedsRoleAttribute(string role) : Attribute
{
    public string Role => role;
}

public interface IArchiveReader : IGrain
{
    [NeedsRole("member")]
    Task Read();

    [NeedsRole("guest")]
    Task Count();
}

public interface IGuardedArchive : IArchiveReader
{
    [NeedsRole("reader")]
    new Task Read();

    [NeedsRole("clerk")]
    new Task Count();

    [NeedsRole("auditor")]
    IAsyncEnumerable<int> List();

    [OneWay]
    [NeedsRole("writer")]
    Task Append();
}

/// <summary>A filter can read the attributes of the method that is called.</summary>
public sealed class FilteredMethodTests : RuleTest
{
    readonly HashSet<string> _incoming = [];
    readonly HashSet<string> _outgoing = [];
    readonly HashSet<string> _roles = [];

    [Fact]
    public void Filters_get_the_method_of_the_interface_and_of_the_class() => Run(Register, async () =>
    {
        await Probe("caller").Plain(Script(async me =>
        {
            var archive = me.Grains.GetGrain<IGuardedArchive>("a", "archive");
            await archive.Read();
            await archive.Append();
            await foreach (var item in archive.List()) Assert.Equal(1, item);
        }));
        await Delay(100);

        Assert.Equal(["Append: writer, ", "List: auditor, ", "Read: reader, owner"], _incoming.Order());
        Assert.Equal(["auditor", "reader", "writer"], _outgoing.Order());
    });

    [Fact]
    public void A_call_through_a_base_interface_cannot_evade_the_attribute_of_a_redeclaration() => Run(Register, async () =>
    {
        await Client.GetGrain<IArchiveReader>("a", "archive").Read();

        Assert.Equal(["Read: reader, owner"], _incoming);
        Assert.Equal(["member", "owner", "reader"], _roles.Order());
    });

    [Fact]
    public void A_hidden_method_with_its_own_implementation_is_its_own_interface_method() => Run(Register, async () =>
    {
        await ((IArchiveReader)Client.GetGrain<IGuardedArchive>("a", "archive")).Count();

        Assert.EndsWith("Count: guest, ", Assert.Single(_incoming), StringComparison.Ordinal);
    });

    static string RoleOf(MethodInfo? method) => method?.GetCustomAttribute<NeedsRoleAttribute>()?.Role ?? "";

    GrainKinds Register(GrainKinds kinds) =>
        kinds.Add("archive", () => new Archive()).AddFilter(new Incoming(_incoming, _roles)).AddFilter(new Outgoing(_outgoing));

    sealed class Incoming(HashSet<string> seen, HashSet<string> roles) : IIncomingGrainFilter
    {
        public bool Covers(string kind) => kind == "archive";

        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            roles.UnionWith(call.GetAttributes<NeedsRoleAttribute>().Select(needed => needed.Role));
            seen.Add($"{call.ImplementationMethod!.Name}: {RoleOf(call.InterfaceMethod)}, {RoleOf(call.ImplementationMethod)}");
            return next();
        }
    }

    sealed class Outgoing(HashSet<string> seen) : IOutgoingGrainFilter
    {
        public bool Covers(string kind) => kind == "archive";

        public Task InvokeAsync(OutgoingGrainCall call, Func<Task> next)
        {
            seen.Add(RoleOf(call.InterfaceMethod));
            return next();
        }
    }

    sealed class Archive : Grain<Money>, IGuardedArchive
    {
        [NeedsRole("owner")]
        public Task Read() => Task.CompletedTask;

        public IAsyncEnumerable<int> List() => AsyncEnumerable.Repeat(1, 1);

        public Task Count() => Task.CompletedTask;

        Task IArchiveReader.Count() => Task.CompletedTask;

        public Task Append() => Task.CompletedTask;
    }
}
