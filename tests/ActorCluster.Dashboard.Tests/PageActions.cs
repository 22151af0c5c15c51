using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Dashboard.Tests;

/// <summary>What a user and a bad network do to the page.</summary>
static class PageActions
{
    public const string Yes = "dialog button:text-is('Yes')";
    public const string No = "dialog button:text-is('No')";

    public static string Button(string text) => $"main button:visible:text-is('{text}')";

    public static Task ClosesDialogAsync(this BrowserWindow window) => window.Page.WaitForFunctionAsync("() => !document.querySelector('dialog')");

    public static Task NavigateAsync(this BrowserWindow window, string view) =>
        window.Page.EvaluateAsync("view => { location.hash = `#/${view}`; }", view);

    /// <summary>Holds the matching requests in the browser until the test releases them.</summary>
    public static async Task<HeldRequests> HoldAsync(this BrowserWindow window, string method, string path)
    {
        var held = new HeldRequests();
        await window.Page.RouteAsync(url => url.Contains(path, StringComparison.Ordinal), async route =>
        {
            if (route.Request.Method == method) await held.WaitAsync();
            await route.FallbackAsync();
        });
        return held;
    }

    /// <summary>Lets the node execute the next request with this method, and loses its response.</summary>
    public static Task LoseReplyAsync(this BrowserWindow window, string method) => window.Page.EvaluateAsync("""
        method => {
          const send = fetch;
          window.fetch = async (url, options) => {
            if (options?.method !== method) return send(url, options);
            window.fetch = send;
            await send(url, options);
            throw new TypeError('Failed to fetch');
          };
        }
        """, method);

    /// <summary>Clicks a button, and returns the lines of the file that it saves.</summary>
    public static async Task<string[]> DownloadAsync(this BrowserWindow window, string button)
    {
        var download = await window.Page.RunAndWaitForDownloadAsync(() => window.Page.DblClickAsync(button));
        return await File.ReadAllLinesAsync(await download.PathAsync());
    }
}

sealed class HeldRequests
{
    readonly TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    int _count;

    public int Count => _count;

    public Task Arrived => _arrived.Task.WaitAsync(ProcessCluster.Patience);

    public void Release() => _released.SetResult();

    public Task WaitAsync()
    {
        Interlocked.Increment(ref _count);
        _arrived.TrySetResult();
        return _released.Task;
    }
}
