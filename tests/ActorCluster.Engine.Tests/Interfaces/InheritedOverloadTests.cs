using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Interfaces;

public sealed record OpenCase(string Title);

public sealed record CloseCase(string Reason);

public interface IHandles<in T>
{
    Task<string> Handle(T message);
}

public interface IGrainHandles<T> : IGrain
{
    Task<string> Apply(T message);
}

public interface IHears<in T>
{
    void Hear(T message);
}

public interface ICaseWatcher : IGrainObserver, IHears<OpenCase>, IHears<CloseCase>;

public interface IOpenable : IGrain, IHandles<OpenCase>;

public interface ISupportCase : IOpenable, IHandles<CloseCase>, IGrainHandles<OpenCase>, IGrainHandles<CloseCase>
{
    Task Replay(ICaseWatcher watcher);
}

/// <summary>Methods that have the same name in different base interfaces.</summary>
public sealed class InheritedOverloadTests : IDisposable
{
    readonly GrainTest _test = GrainTest.Of<SupportCaseGrain>();

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task Each_call_reaches_the_method_for_its_type()
    {
        var grain = _test.SupportCase("test");
        Assert.Equal(("open a", "close b"), (await grain.Handle(new OpenCase("a")), await grain.Handle(new CloseCase("b"))));
        Assert.Equal(("opened a", "closed b"), (await grain.Apply(new OpenCase("a")), await grain.Apply(new CloseCase("b"))));
    }

    [Fact]
    public async Task A_reference_to_a_base_interface_reaches_its_method()
    {
        Assert.Equal("open a", await _test.Openable("test", _test.Kind).Handle(new OpenCase("a")));
        Assert.Equal("closed b", await _test.GrainHandles<CloseCase>("test", _test.Kind).Apply(new CloseCase("b")));
    }

    [Fact]
    public async Task Each_notification_reaches_the_method_for_its_type()
    {
        var watcher = new Watcher();
        await _test.SupportCase("test").Replay(_test.CreateObjectReference<ICaseWatcher>(watcher));
        Assert.Equal([new OpenCase("a"), new CloseCase("b")], watcher.Heard);
    }

    sealed class Watcher : ICaseWatcher
    {
        public List<object> Heard { get; } = [];

        public void Hear(OpenCase message) => Heard.Add(message);

        public void Hear(CloseCase message) => Heard.Add(message);
    }
}

public sealed class SupportCaseGrain : InMemoryGrain, ISupportCase
{
    public Task<string> Handle(OpenCase message) => Task.FromResult($"open {message.Title}");

    public Task<string> Handle(CloseCase message) => Task.FromResult($"close {message.Reason}");

    public Task<string> Apply(OpenCase message) => Task.FromResult($"opened {message.Title}");

    public Task<string> Apply(CloseCase message) => Task.FromResult($"closed {message.Reason}");

    public Task Replay(ICaseWatcher watcher)
    {
        watcher.Hear(new OpenCase("a"));
        watcher.Hear(new CloseCase("b"));
        return Task.CompletedTask;
    }
}
