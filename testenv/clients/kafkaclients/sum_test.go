package kafkaclients

func sumOf[T any](elements []T, number func(T) (int64, error)) (sum int64, err error) {
	for _, e := range elements {
		n, err := number(e)
		if err != nil {
			return 0, err
		}
		sum += n
	}
	return sum, nil
}
