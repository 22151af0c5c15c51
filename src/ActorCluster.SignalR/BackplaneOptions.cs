namespace ActorCluster.SignalR;

/// <summary>Configures the SignalR backplane.</summary>
public sealed class BackplaneOptions
{
    /// <summary>
    /// Gets or sets the function that names a hub in the cluster. Servers share a hub if they give it the same name. The default is the full name of
    /// the hub's class.
    /// </summary>
    public Func<Type, string> HubName { get; set; } = hub => hub.ToString();

    /// <summary>
    /// Gets or sets how many bytes of one hub's messages can wait to be committed. Beyond that, a send throws <see cref="IOException"/>. The default
    /// is 16 MiB, and the minimum is 1 MiB.
    /// </summary>
    public int MaxSendBufferBytes { get; set; } = 16 * 1024 * 1024;

    /// <summary>
    /// Gets or sets how many bytes can wait for one client. A client that falls further behind is disconnected. The default is 4 MiB, and the minimum
    /// is 1 MiB.
    /// </summary>
    public int MaxConnectionBufferBytes { get; set; } = 4 * 1024 * 1024;

    /// <summary>
    /// Gets or sets how long a request for a client result waits while no server confirms that it has the connection. It does not limit the time
    /// that the client takes. The default is 15 seconds, and the range is 100 milliseconds to 1 minute.
    /// </summary>
    public TimeSpan ServerTimeout { get; set; } = TimeSpan.FromSeconds(15);
}
