using ActorCluster.Hosting.Tests.ProtoActors;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Hosting.Tests;

public sealed class InjectedClockTests
{
    [Fact]
    public async Task A_node_registers_the_system_clock_for_its_grains()
    {
        await using var hosts = new Hosts(1, _ => { });
        await hosts.StartAsync();
        Assert.Same(TimeProvider.System, hosts[0].Services.GetService<TimeProvider>());
    }

    [Fact]
    public void The_clock_of_the_application_takes_precedence_in_either_order()
    {
        TimeProvider own = new OwnClock();
        using var before = new ServiceCollection().AddSingleton(own).AddActorCluster(_ => { }).BuildServiceProvider();
        using var after = new ServiceCollection().AddActorCluster(_ => { }).AddSingleton(own).BuildServiceProvider();
        Assert.Equal((own, own), (before.GetService<TimeProvider>(), after.GetService<TimeProvider>()));
    }

    sealed class OwnClock : TimeProvider;
}
