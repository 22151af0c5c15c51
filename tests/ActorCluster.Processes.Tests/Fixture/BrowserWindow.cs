using System.Collections.Concurrent;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>A page with its own cookies. Disposing it fails the test if a script on the page threw an exception that it did not catch.</summary>
public sealed class BrowserWindow : IAsyncDisposable
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    readonly ConcurrentQueue<string> _complaints = [];
    readonly ConcurrentQueue<string> _pageErrors = [];

    public BrowserWindow(IPage page)
    {
        Page = page;
        page.SetDefaultTimeout((float)Patience.TotalMilliseconds);
        page.PageError += (_, error) => _pageErrors.Enqueue(error);
        page.Console += (_, message) =>
        {
            if (message.Type == "error") _complaints.Enqueue(message.Text);
        };
        page.Dialog += (_, dialog) => _complaints.Enqueue($"the page asked: {dialog.Message}");
    }

    public IPage Page { get; }

    /// <summary>Waits for a text, checking on every frame. Playwright's own assertions poll only once per second after the first second.</summary>
    public async Task ShowsAsync(string where, string text)
    {
        try
        {
            await Page.WaitForFunctionAsync("([where, text]) => document.querySelector(where)?.textContent.includes(text)", new[] { where, text });
        }
        catch (TimeoutException)
        {
            var shown = string.Join(" | ", await Page.Locator(where).AllTextContentsAsync());
            Assert.Fail($"{where} does not show '{text}', but: {shown}. The page logged: {string.Join(" | ", _complaints)}");
        }
    }

    /// <summary>Types into the first field of a form and submits the form.</summary>
    public async Task SubmitAsync(string form, string text)
    {
        var field = Page.Locator($"{form} input").First;
        await field.FillAsync(text);
        await field.PressAsync("Enter");
    }

    /// <summary>Returns the body of a response to a request that has the page's sign-in.</summary>
    public Task<string> FetchAsync(string path) => Page.EvaluateAsync<string>("path => fetch(path).then(response => response.text())", path);

    /// <summary>
    /// Asserts that no text became an image, and that the view fits a phone and a desktop. With <c>ALL_FORMS=1</c> it also runs axe, and with
    /// <c>SCREENSHOTS=FOLDER</c> it saves screenshots there.
    /// </summary>
    public async Task ExamineAsync(string view)
    {
        Assert.Equal(0, await Page.Locator("main img").CountAsync());
        var violations = new List<string>();
        foreach (var (width, scheme) in new[] { (375, ColorScheme.Dark), (1280, ColorScheme.Light) })
        {
            await Page.SetViewportSizeAsync(width, 800);
            await Page.EmulateMediaAsync(new() { ColorScheme = scheme, ReducedMotion = ReducedMotion.Reduce });
            await Page.WaitForFunctionAsync("() => document.documentElement.scrollWidth <= innerWidth");
            if (Environment.GetEnvironmentVariable("SCREENSHOTS") is { } folder)
                await Page.ScreenshotAsync(new() { Path = Path.Combine(folder, $"{view}-{width}-{scheme}.png"), FullPage = true });
            if (Environment.GetEnvironmentVariable("ALL_FORMS") is not null)
                violations.AddRange((await Page.RunAxe()).Violations.Select(rule => $"{view}-{width}: {rule.Id} at {rule.Nodes[0].Target}"));
        }

        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }

    /// <summary>Asserts that the page has not logged an error either, such as a failed request, and has not opened a dialog.</summary>
    public void HasNoComplaints() => Assert.Empty(_pageErrors.Concat(_complaints));

    public async ValueTask DisposeAsync()
    {
        await Page.CloseAsync();
        Assert.True(_pageErrors.IsEmpty, $"The page threw: {string.Join(Environment.NewLine, _pageErrors.Distinct(StringComparer.Ordinal))}");
    }
}
