using System.Net;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Microsoft.Extensions.DependencyInjection;
using static ActorCluster.Testing.TestApplication;

namespace ActorCluster.Cluster.Tests.Hosting;

/// <summary>Every class that looks like a grain is hosted, or a message names the reason why it is not.</summary>
public sealed class GrainRegistrationTests : IDisposable
{
    readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("actorcluster-kinds-");

    public void Dispose() => _data.Delete(recursive: true);

    [Fact]
    public async Task Both_interfaces_of_a_class_reach_one_state()
    {
        var http = Ports.TakeAddress();
        await using var app = await Of(s => s.AddGrains(AssemblyOf(typeof(JarGrain))), node => node.Http = http).StartAsync();
        await using var client = await ActorClusterClient.ConnectAsync([app.Node.System.Address]);

        Assert.Equal(3, await app.Grains.Jar("a").Fill(3));
        Assert.Equal(3, await app.Grains.JarAudit("a").Count());
        Assert.Equal(3, await client.JarAudit("a").Count());
        Assert.Contains(app.Warnings, w => w.Contains("JarGrain implements several") && w.Contains("under kind 'jar'"));

        using var web = new HttpClient { BaseAddress = new Uri($"http://{http}") };
        using var counted = await web.PostAsync("/v1/grains/jaraudit/a/Count", null);
        Assert.Equal("3", await counted.Content.ReadAsStringAsync());

        // Tokens are limited by kind, so the second kind must not offer the methods of the first.
        using var filled = await web.PostAsync("/v1/grains/jaraudit/a/Fill", new StringContent("1", null, "application/json"));
        Assert.Equal(HttpStatusCode.NotFound, filled.StatusCode);
        Assert.Equal(ErrorCode.UnknownKind, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => client.Jar("a", "jaraudit").Fill(1))).Error);

        await app.Grains.JarAudit("a").EmptySoon();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (await app.Grains.Jar("a").Fill(0) != 0) await Task.Delay(10, timeout.Token);
    }

    [Fact]
    public async Task A_call_through_the_second_interface_can_be_canceled()
    {
        var patience = TimeSpan.FromSeconds(60);
        await using var app = await Of(s => s.AddGrains(AssemblyOf(typeof(JarGrain))), node => node.RequestTimeout = patience * 2).StartAsync();
        using var source = new CancellationTokenSource();
        var call = app.Grains.JarAudit("a").FillUntilCanceled(source.Token);
        Assert.True(await JarBase.Filling.WaitAsync(patience));
        await source.CancelAsync();
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => call);
        Assert.Equal(101, await app.Grains.Jar("a").Fill(1).WaitAsync(patience));
    }

    [Fact]
    public async Task A_second_interface_never_gives_an_identity_a_second_state()
    {
        await using (var app = await StartOnDiskAsync(typeof(SimpleJar))) await app.Grains.Jar("a").Fill(3);

        await using (var app = await StartOnDiskAsync(typeof(AuditedContainer)))
        {
            var error = await Assert.ThrowsAnyAsync<RequestFailedException>(() => app.Grains.Jar("a").Fill(1));
            Assert.Contains("Add [Grain(\"jar\")]", error.Message);
        }

        await using (var app = await StartOnDiskAsync(typeof(PinnedContainer)))
        {
            Assert.Equal(3, await app.Grains.JarAudit("a").Count());
            Assert.DoesNotContain(app.Warnings, w => w.Contains("PinnedContainer"));
        }
    }

    [Theory]
    [InlineData(typeof(SimpleJar), true)]
    [InlineData(typeof(SimpleJar), false)]
    [InlineData(typeof(JarGrain), true)]
    [InlineData(typeof(JarGrain), false)]
    public async Task Options_apply_to_a_scanned_class_in_either_order(Type type, bool scanFirst)
    {
        var options = new GrainKindOptions { IsSingleton = true };
        await using var app = Of(services =>
        {
            if (scanFirst) services.AddGrains(AssemblyOf(type));
            _ = type == typeof(SimpleJar) ? services.AddGrain<SimpleJar>(options) : services.AddGrain<JarGrain>(options: options);
            services.AddGrains(AssemblyOf(type));
        });
        await app.StartAsync();
        Assert.Equal(1, await app.Grains.Jar(GrainKinds.SingletonIdentity).Fill(1));
        Assert.Equal(ErrorCode.InvalidArgument, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => app.Grains.Jar("another").Fill(1))).Error);
    }

    [Fact]
    public async Task A_kind_that_the_application_named_is_kept_when_the_class_is_also_scanned()
    {
        await using var app = Of(services => services
            .AddActorCluster(_ => { }, kinds => kinds.Add<ScrewLid>("screwlid"))
            .AddGrains(AssemblyOf(typeof(JarGrain), typeof(ScrewLid)))
            .AddGrain<JarGrain>("pot"));
        await app.Host.StartAsync();
        Assert.Equal(["counter", "pot", "screwlid", "signalr", "topic", "topic-catalog", "topic-shard"], app.Node.Kinds.Names);
    }

    [Fact]
    public async Task Conflicting_registrations_stop_the_start_and_name_the_cause()
    {
        Assert.Matches("OtherJar.*'jar'.*SimpleJar", await FailureOfAsync(s => s.AddGrains(AssemblyOf(typeof(SimpleJar), typeof(OtherJar)))));
        Assert.Matches(@"ReservedGrain.*reserved.*\[Grain", await FailureOfAsync(s => s.AddGrain<ReservedGrain>()));
        Assert.Matches("NeedyContainer.*System.Uri", await FailureOfAsync(s => s.AddGrains(AssemblyOf(typeof(ScrewLid), typeof(NeedyContainer)))));
        Assert.Matches("SimpleJar.*different options", await FailureOfAsync(s => s
            .AddGrain<SimpleJar>(new GrainKindOptions { MaxCalls = 1 })
            .AddGrain<SimpleJar>(new GrainKindOptions { MaxCalls = 2 })));
        var empty = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddGrains(AssemblyOf(typeof(StatelessJar))));
        Assert.Contains("StatelessJar is not hosted as a grain, because it does not derive from Grain<TState>", empty.Message);

        static async Task<string> FailureOfAsync(Action<IServiceCollection> add)
        {
            await using var app = Of(add);
            return (await Assert.ThrowsAsync<InvalidOperationException>(() => app.Host.StartAsync())).Message;
        }
    }

    [Theory]
    [InlineData(typeof(StatelessJar), "does not derive from Grain<TState>")]
    [InlineData(typeof(GenericJar<>), "it is generic")]
    public async Task A_class_that_cannot_be_hosted_is_reported_at_startup_and_to_its_callers(Type type, string cause)
    {
        await using var app = await Of(s => s.AddGrains(AssemblyOf(typeof(ScrewLid), type))).StartAsync();
        Assert.Contains(app.Warnings, w => w.Contains(type.Name) && w.Contains(cause));
        Assert.Contains(cause, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => app.Grains.Jar("a").Fill(1))).Message);
    }

    [Fact]
    public async Task Only_classes_that_are_really_missing_are_reported()
    {
        var scanned = AssemblyOf(
            typeof(ScrewLid), typeof(ScrewLidReference), typeof(StatelessJar), typeof(GenericJar<>), typeof(NamelessGrain), typeof(Tally));
        await using var app = Of(s => s.AddGrains(scanned).AddGrain<GenericJar<int>>());
        await app.Host.StartAsync();
        Assert.Contains("NamelessGrain", Assert.Single(app.Warnings, w => w.Contains("not hosted")));
    }

    [Fact]
    public async Task A_call_to_a_kind_that_is_not_hosted_says_what_to_do()
    {
        await using var app = await Of(s => s.AddGrain<ScrewLid>().AddGrain<SimpleJar>("pot")).StartAsync();
        Assert.Contains("SimpleJar (kind 'pot')", await FailureOfAsync(app.Grains.Jar("a").Fill(1)));
        await app.Grains.Lid("a").Turn(); // A base interface reaches its only class.
        Assert.Contains("AddGrains(assembly)", await FailureOfAsync(app.Grains.JarAudit("a").Count()));

        static async Task<string> FailureOfAsync(Task call) => (await Assert.ThrowsAnyAsync<RequestFailedException>(() => call)).Message;
    }

    [Fact]
    public async Task An_application_replaces_built_in_kinds_and_their_state_is_not_overwritten()
    {
        await using (var app = await StartOnDiskAsync(typeof(SimpleJar)))
        {
            await app.Node.Grains.CallAsync<CounterValue>("counter", "old", new CounterAdd { Amount = 7 });
            await app.Grains.PublishAsync("old", new CounterGet());
        }

        await using (var app = await StartOnDiskAsync(typeof(OwnCounter), typeof(OwnTopic)))
        {
            Assert.Equal(
                (1, 2, 1), (await app.Grains.Counter("new").Next(), await app.Grains.Counter("new").Next(), await app.Grains.Topic("new").Next()));
            Assert.Contains("built-in kind 'counter'", (await Assert.ThrowsAnyAsync<RequestFailedException>(app.Grains.Counter("old").Next)).Message);
            Assert.Contains("built-in kind 'topic'", (await Assert.ThrowsAnyAsync<RequestFailedException>(app.Grains.Topic("old").Next)).Message);
            Assert.Contains(app.Warnings, w => w.Contains("OwnTopic replaces the built-in kind 'topic'"));
        }

        await using (var app = await StartOnDiskAsync(typeof(SimpleJar)))
            Assert.Equal(7, (await app.Node.Grains.CallAsync<CounterValue>("counter", "old", new CounterGet())).Value);
    }

    Task<TestApplication> StartOnDiskAsync(params Type[] types) =>
        Of(services => services.AddGrains(AssemblyOf(types)), node => node.DataDirectory = _data.FullName).StartAsync();
}
