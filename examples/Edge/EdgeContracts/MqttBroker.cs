using MQTTnet;
using MQTTnet.Exceptions;

namespace Edge.Contracts;

/// <summary>Connects to the broker that carries notices from the control plane to the agents.</summary>
public static class MqttBroker
{
    /// <summary>Describes a valid address in error messages.</summary>
    public const string AddressFormat = "an address such as mqtt://host:1883 or mqtts://user:password@host:8883";

    /// <summary>Returns whether the MQTT client supports the address.</summary>
    public static bool IsAddress(Uri address) => address is { IsAbsoluteUri: true, Scheme: "mqtt" or "mqtts" or "tcp" or "ws" or "wss" };

    /// <summary>Connects the client. MQTTnet reports a rejection only in its result, so this method turns it into an exception.</summary>
    /// <exception cref="MqttCommunicationException">The broker is unreachable or rejects the connection.</exception>
    public static async Task ConnectAsync(IMqttClient client, Uri broker, CancellationToken ct)
    {
        var options = new MqttClientOptionsBuilder().WithConnectionUri(broker);
        // MQTTnet neither decodes the credentials of a URL nor keeps a password after its first colon.
        if (broker.UserInfo.Split(':', 2) is [var user, var password])
            options.WithCredentials(Uri.UnescapeDataString(user), Uri.UnescapeDataString(password));
        var result = await client.ConnectAsync(options.Build(), ct);
        if (result.ResultCode != MqttClientConnectResultCode.Success)
            throw new MqttCommunicationException($"The broker rejected the connection: {result.ResultCode} {result.ReasonString}".TrimEnd());
    }
}
