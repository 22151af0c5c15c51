using System.Reflection.Emit;
using System.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Workflows.Tests;

/// <summary>Blocks threads in workflow code, on a real node.</summary>
[Collection(nameof(HostingTests))] // The threads belong to the process.
public sealed class BlockingTests
{
    [Fact]
    public async Task Grains_respond_while_more_steps_block_than_handlers_have_threads()
    {
        const int MaxThreads = 512;
        using var release = new ManualResetEventSlim();
        var blocked = 0;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWorkflow<Scripted>().AddGrain<LedgerGrain>("ledger").AddActorCluster(_ => { }).UseTestNode();
        builder.Services.Configure<WorkflowOptions>(options => options.MaxStepsPerInstance = 540).AddSingleton<Script>(async (flow, _) =>
            $"{(await Task.WhenAll(Enumerable.Range(0, 540).Select(_ => flow.Step("block", Block)))).Count(isReleased => isReleased)}");
        using var host = builder.Build();
        await host.StartAsync(Soon);
        var grains = host.Services.GetRequiredService<IGrainCaller>();
        await grains.Workflow<Scripted>("a").StartAsync("");
        await UntilAsync(() => Volatile.Read(ref blocked) >= MaxThreads);

        var error = await Record.ExceptionAsync(() => grains.Ledger("a").Add("x"));

        release.Set();
        Assert.Null(error);
        Assert.Equal("540", await grains.Workflow<Scripted>("a").GetResultAsync(Soon));
        await host.StopAsync(Soon);

        Task<bool> Block(StepContext step)
        {
            Interlocked.Increment(ref blocked);
            return Task.FromResult(release.Wait(2 * WaitTimeout));
        }
    }

    [Theory]
    [InlineData("result")]
    [InlineData("sleep")]
    [InlineData("spin")]
    public async Task Code_that_blocks_pauses_its_instance_and_can_be_resumed(string how)
    {
        using var isFixed = new CancellationTokenSource();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWorkflow<Scripted>().AddActorCluster(node => node.RequestTimeout = TimeSpan.FromSeconds(60)).UseTestNode();
        builder.Services.Configure<WorkflowOptions>(options => options.MaxBlockingTime = TimeSpan.FromSeconds(1)).AddSingleton<Script>(RunAsync);
        using var host = builder.Build();
        await host.StartAsync(Soon);
        var run = host.Services.GetRequiredService<IGrainCaller>().Workflow<Scripted>("a");

        await run.StartAsync("done");

        var paused = await Assert.ThrowsAsync<WorkflowResultException>(() => run.GetResultAsync(Soon));
        await isFixed.CancelAsync();
        Assert.Contains("has blocked its thread for 00:00:01", paused.Message, StringComparison.Ordinal);
        await run.ResumeAsync();
        Assert.Equal("done", await run.GetResultAsync(Soon));
        await host.StopAsync(Soon);

        Task<string> RunAsync(WorkflowContext flow, string input)
        {
            var step = flow.Step("work", _ => Task.FromResult(input));
            if (isFixed.IsCancellationRequested) return step;
            if (how == "result") return Task.FromResult(step.Result);
            if (how == "sleep") isFixed.Token.WaitHandle.WaitOne();
            while (!isFixed.IsCancellationRequested) Thread.Yield();
            return step;
        }
    }

    [Fact]
    public async Task The_time_that_a_new_process_takes_to_compile_code_does_not_count()
    {
        var limit = TimeSpan.FromSeconds(1);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWorkflow<Scripted>().AddActorCluster(node => node.RequestTimeout = TimeSpan.FromSeconds(60)).UseTestNode();
        builder.Services.Configure<WorkflowOptions>(options => options.MaxBlockingTime = limit).AddSingleton<Script>((_, input) =>
        {
            var end = JitInfo.GetCompilationTime(currentThread: true) + (1.5 * limit);
            while (JitInfo.GetCompilationTime(currentThread: true) < end) CompileOneMethod();
            return Task.FromResult(input);
        });
        using var host = builder.Build();
        await host.StartAsync(Soon);
        var run = host.Services.GetRequiredService<IGrainCaller>().Workflow<Scripted>("a");

        await run.StartAsync("done");

        Assert.Equal("done", await run.GetResultAsync(Soon));
        await host.StopAsync(Soon);
    }

    /// <summary>The method has many branches, so that compiling it takes much longer than emitting it.</summary>
    static void CompileOneMethod()
    {
        var method = new DynamicMethod("Branches", typeof(void), [typeof(int)]);
        var code = method.GetILGenerator();
        for (var i = 0; i < 200; i++)
        {
            var next = code.DefineLabel();
            code.Emit(OpCodes.Ldarg_0);
            code.Emit(OpCodes.Ldc_I4, i + 1);
            code.Emit(OpCodes.Bne_Un, next);
            code.Emit(OpCodes.Call, typeof(Thread).GetMethod(nameof(Thread.MemoryBarrier))!);
            code.MarkLabel(next);
        }

        code.Emit(OpCodes.Ret);
        method.CreateDelegate<Action<int>>()(0);
    }
}
