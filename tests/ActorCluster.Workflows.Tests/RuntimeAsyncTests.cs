using System.Reflection;

namespace ActorCluster.Workflows.Tests;

/// <summary>Code that the compiler translates differently with runtime async. <c>.ci/long</c> runs these tests in both forms.</summary>
public sealed class RuntimeAsyncTests : WorkflowTest
{
    [Fact]
    public async Task A_plain_await_of_a_semaphore_works_or_names_runtime_async()
    {
        Script code = async (flow, _) =>
        {
            using var semaphore = new SemaphoreSlim(1);
            return string.Concat(await Task.WhenAll(NoteAloneAsync(flow, semaphore, "a"), NoteAloneAsync(flow, semaphore, "b")));
        };

        await StartAsync(code);

        var isRuntimeAsync = code.Method.MethodImplementationFlags.HasFlag(MethodImplAttributes.Async);
        if (isRuntimeAsync) await AssertStopsAsync(WorkflowStatus.Paused, "With runtime async");
        else Assert.Equal("ab", await Run.GetResultAsync());
    }

    async Task<string> NoteAloneAsync(WorkflowContext flow, SemaphoreSlim semaphore, string name)
    {
        await semaphore.WaitAsync();
        await Note(flow, name);
        await flow.Delay(Day);
        semaphore.Release();
        return name;
    }
}
