using System.Reflection;
using Microsoft.AspNetCore.SignalR;

namespace ActorCluster.SignalR;

/// <summary>Implements the client interface of a strongly typed hub with SignalR's conventions for names and cancellation tokens.</summary>
class TypedClient : DispatchProxy
{
    IClientProxy _recipients = null!;

    public static T Of<T>(IClientProxy recipients) where T : class
    {
        var client = Create<T, TypedClient>();
        ((TypedClient)(object)client)._recipients = recipients;
        return client;
    }

    protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (targetMethod!.ReturnType != typeof(Task))
            throw new NotSupportedException($"{targetMethod.Name} must return Task. To await a client's result, use IHubContext.");
        var name = targetMethod.GetCustomAttribute<HubMethodNameAttribute>()?.Name ?? targetMethod.Name;
        return args is [.. var values, CancellationToken ct] ? _recipients.SendCoreAsync(name, values, ct) : _recipients.SendCoreAsync(name, args!);
    }
}
