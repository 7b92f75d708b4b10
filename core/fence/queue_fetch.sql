FETCH ALL FROM {cursor};
CLOSE {cursor}
