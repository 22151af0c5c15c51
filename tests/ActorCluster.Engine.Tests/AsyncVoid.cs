namespace ActorCluster.Engine.Tests;

static class AsyncVoid
{
    /// <summary>Runs a test outside any task and with an <c>async void</c> method on its stack, as xUnit does without parallelization.</summary>
    public static void Run(Action test)
    {
        Exception? error = null;
        var thread = new Thread(() => Start());
        thread.Start();
        thread.Join();
        Assert.Null(error);

#pragma warning disable MA0155 // The test needs this method on its stack.
        async void Start() => error = await Task.FromResult(Record.Exception(test));
#pragma warning restore MA0155
    }
}
