using ActorCluster.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;

namespace ActorCluster.Cluster.Tests.Hosting;

public interface IHoarder : IGrain
{
    Task Append();
}

public sealed class CopyCheckTests
{
    [Theory]
    [InlineData("Production", false, null, false)]
    [InlineData("Production", true, null, true)]
    [InlineData("Production", false, true, true)]
    [InlineData("Development", false, null, true)]
    [InlineData("Development", false, false, false)]
    public async Task The_search_for_old_copies_is_complete_in_tests_and_development(string environment, bool isTest, bool? setting, bool isComplete)
    {
        await using var app = await TestApplication.Of(Add, node => node.Grains = node.Grains with { CompleteCopyCheck = setting }).StartAsync();
        await app.Grains.Hoarder("a").Append();

        var error = await Record.ExceptionAsync(() => app.Grains.Hoarder("a").Append());

        if (isComplete) Assert.Contains("HoarderGrain._lists refers to a part of State", error?.Message);
        else Assert.Null(error);

        void Add(IServiceCollection services)
        {
            services.AddSingleton<IHostEnvironment>(new HostingEnvironment { EnvironmentName = environment, ApplicationName = "Hoard" });
            services.AddGrain<HoarderGrain>("hoarder");
            if (isTest) services.UseTestNode();
        }
    }

    sealed class HoarderGrain : Grain<List<int>>, IHoarder
    {
        readonly List<int>?[] _lists = new List<int>?[1000];

        public Task Append()
        {
#pragma warning disable // This is a mistake that the compiler reports too.
            (_lists[^1] ??= State).Add(1);
#pragma warning restore
            return Task.CompletedTask;
        }
    }
}
