namespace Market.Contracts;

public interface IVoucher : IGrain
{
    Task<int> Use();
}
