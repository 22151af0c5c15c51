using System.Net;
using System.Net.Sockets;

namespace EdgeStory;

/// <summary>Locates the built programs and finds ports for them.</summary>
static class Places
{
    /// <summary>.../examples/Edge, above EdgeStory/bin/{configuration}/{framework}/.</summary>
    static readonly DirectoryInfo Examples = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Parent!.Parent!.Parent!;

    static int _next = Environment.ProcessId * 20;

    public static string Program(string name)
    {
        var here = new DirectoryInfo(AppContext.BaseDirectory);
        var file = Path.Combine(Examples.FullName, name, "bin", here.Parent!.Name, here.Name, $"{name}.dll");
        if (File.Exists(file)) return file;
        throw new StoryException($"{file} does not exist; build it with dotnet run -c Release --project examples/Edge/EdgeStory");
    }

    /// <summary>Returns the WebAssembly text of one of the agent's sample functions.</summary>
    public static string Function(string name) => File.ReadAllText(Path.Combine(Examples.FullName, "EdgeAgent", "functions", $"{name}.wat"));

    /// <summary>Returns free ports below the ephemeral range, so that a node's port is still free when the node restarts.</summary>
    public static int[] FreePorts(int count) => [.. Enumerable.Range(0, 10_000).Select(_ => 12_000 + (_next++ % 10_000)).Where(IsFree).Take(count)];

    static bool IsFree(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
