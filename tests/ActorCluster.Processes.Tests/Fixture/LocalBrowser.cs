using ActorCluster.Testing.Commands;
using Microsoft.Playwright;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>The machine's Chromium in headless mode, shared by the tests of a class. The first test that opens a window starts it.</summary>
public sealed class LocalBrowser : IAsyncLifetime
{
    /// <summary>The headless shell comes first, because the others also render their own user interface for every window.</summary>
    static readonly string[] Names = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome", "chrome"];

    readonly List<IDisposable> _locks = [];
    IPlaywright? _driver;
    IBrowser? _browser;

    /// <summary>The path of the browser, or null if there is none on the PATH.</summary>
    public static string? Program { get; } = Names
        .SelectMany(_ => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator), (name, folder) => Path.Combine(folder, name))
        .FirstOrDefault(File.Exists);

    public async Task<BrowserWindow> OpenAsync(Uri address, BrowserNewPageOptions? options = null)
    {
        _driver ??= await Playwright.CreateAsync();
        _browser ??= await _driver.Chromium.LaunchAsync(new()
        {
            ExecutablePath = Program ?? throw new FileNotFoundException(BrowserFactAttribute.Missing),
            // The browser connects only to the node.
            Args =
            [
                "--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-quic", "--no-first-run",
                "--no-proxy-server", "--host-resolver-rules=MAP *.test 127.0.0.1",
            ],
            // Chromium does not start as root unless its sandbox is off.
            ChromiumSandbox = !Environment.IsPrivilegedProcess,
        });
        var addresses = await AddressLock.KeepAsync();
        _locks.Add(addresses);
        var window = new BrowserWindow(await _browser.NewPageAsync(options));
        window.Page.Close += (_, _) => addresses.Dispose();
        await window.Page.GotoAsync(address.ToString());
        return window;
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _locks.ForEach(held => held.Dispose());
        if (_browser is not null) await _browser.DisposeAsync();
        _driver?.Dispose();
    }
}

/// <summary>Marks a test that needs a real browser. Without one on the PATH, it fails in the full suite and is otherwise skipped.</summary>
[AttributeUsage(AttributeTargets.Method)]
sealed class BrowserFactAttribute : FactAttribute
{
    public const string Missing = "there is no chromium on the PATH";

    public BrowserFactAttribute()
    {
        if (LocalBrowser.Program is null && !FullSuite.RequiresTools) Skip = Missing;
    }
}
