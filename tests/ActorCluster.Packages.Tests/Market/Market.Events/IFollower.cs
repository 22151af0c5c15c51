namespace Market.Events;

/// <summary>A grain interface whose derived interface is in another assembly.</summary>
public interface IFollower : IGrain
{
    Task Notify(string text);
}
