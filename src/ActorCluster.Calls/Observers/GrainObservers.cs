using ActorCluster.Calls.Observers;
using ActorCluster.Observers;

namespace ActorCluster;

/// <summary>Creates and deletes the references through which grains notify objects in a client or on a node.</summary>
public static class GrainObservers
{
    /// <summary>
    /// Returns a reference to an object, which can be passed to grains. The object receives their notifications one at a time, and is kept alive
    /// until the reference is deleted. Another call for the same object and interface returns the same reference.
    /// </summary>
    /// <typeparam name="T">The observer interface.</typeparam>
    /// <param name="caller">The client, or the node's grain caller.</param>
    /// <param name="observer">The object to notify.</param>
    /// <param name="onGap">
    /// Runs between notifications when some may have been lost, or when grains may have removed the subscription. Subscribe again and reload there.
    /// The reference keeps every different callback that it is given, and runs them in that order.
    /// </param>
    /// <exception cref="ArgumentException">The type is not an observer interface, or the object is a reference or a grain.</exception>
    /// <exception cref="InvalidOperationException">The reference already has 10,000 different callbacks.</exception>
    public static T CreateObjectReference<T>(this IGrainCaller caller, T observer, Func<Task>? onGap = null) where T : IGrainObserver
    {
        ArgumentNullException.ThrowIfNull(observer);
        if (!ObserverInterfaces.Contains(typeof(T)) || typeof(T) == typeof(IGrainObserver))
            throw new ArgumentException(
                $"{typeof(T).Name} is not an observer interface. Name one, as in CreateObjectReference<IViewer>(viewer).", nameof(observer));
        if (observer is ObserverReference or IAddressable)
            throw new ArgumentException("The observer is a reference or a grain. Pass it directly, or use AsReference.", nameof(observer));
        return (T)(object)RegistryOf(caller).Add(typeof(T), observer, caller, onGap);
    }

    /// <summary>Ends the notifications of an observer, including those that are queued. Deleting a reference again does nothing.</summary>
    /// <exception cref="ArgumentException">The reference was not created by this client or node.</exception>
    public static void DeleteObjectReference<T>(this IGrainCaller caller, T reference) where T : IGrainObserver
    {
        var registry = RegistryOf(caller);
        if (reference is not ObserverReference own || own.Id.Process != registry.Process)
            throw new ArgumentException("The argument is not a result of CreateObjectReference on this client or node.", nameof(reference));
        registry.Remove(own.Id.Number);
    }

    static ObserverRegistry RegistryOf(IGrainCaller caller) => (caller as IObserverHost)?.Observers ?? throw new NotSupportedException(
        $"This {caller.GetType().Name} does not support observers. Use the client itself, the node's IGrainCaller, or a GrainTest.");
}
