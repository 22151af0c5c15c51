using ActorCluster.Remoting.Tests.Tls;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>A real nginx with one server on loopback. The variable <see cref="Variable"/> holds the path of the program.</summary>
sealed class Nginx : IDisposable
{
    public const string Variable = "NGINX";

    readonly string _directory = Directory.CreateTempSubdirectory("nginx").FullName;
    readonly Command _process;

    Nginx(int port, string listenOptions, string locations)
    {
        var authority = new TestAuthority("proxy");
        var tls = authority.Write(_directory, authority.Sign("proxy"));
        var temporary = string.Concat(((string[])["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]).Select(use => $"{use}_temp_path {use};"));
        File.WriteAllText(Path.Combine(_directory, "nginx.conf"), $$"""
            daemon off; master_process off; pid pid;
            events {}
            http {
              access_log off; {{temporary}}
              server {
                listen 127.0.0.1:{{port}} {{listenOptions}};
                ssl_certificate {{tls.Certificate}}; ssl_certificate_key {{tls.Key}};
                {{locations}}
              }
            }
            """);
        _process = Command.Start(_directory, Environment.GetEnvironmentVariable(Variable)!, "-p", _directory, "-c", "nginx.conf", "-e", "stderr");
    }

    /// <summary>Starts nginx and waits until it listens, which it does before it writes its process id.</summary>
    public static async Task<Nginx> StartAsync(int port, string listenOptions, string locations)
    {
        var nginx = new Nginx(port, listenOptions, locations);
        await UntilAsync(() => !nginx._process.IsRunning || File.Exists(Path.Combine(nginx._directory, "pid")));
        Assert.True(nginx._process.IsRunning, nginx._process.Output);
        return nginx;
    }

    public void Dispose()
    {
        _process.Dispose();
        Directory.Delete(_directory, recursive: true);
    }
}
